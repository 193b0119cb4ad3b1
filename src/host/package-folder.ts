import { join } from 'node:path';

/** The project's folder, or that of the installed package: compiled code lies as deep in it as this file. */
export const PACKAGE_FOLDER = join(import.meta.dirname, '../..');
