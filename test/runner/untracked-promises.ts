/**
 * Loaded before each test file. tap follows every promise, to name the test that an unhandled rejection belongs to; that takes an
 * eighth of the processor time of a test with a server in it. Without it such a rejection ends the file, which fails just the same.
 */
import hooks, { type HookCallbacks } from 'node:async_hooks';
import { syncBuiltinESMExports } from 'node:module';

const { createHook } = hooks;
Object.assign(hooks, { createHook: (given: HookCallbacks) => createHook({ ...given, trackPromises: false }) });
syncBuiltinESMExports();
