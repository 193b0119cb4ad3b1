import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const LICENSE = /^(licen[cs]e|copying|notice|copyrightnotice)/i;
const GATEWAY_API = `Gateway API (Apache-2.0)

Bramble's definitions of Gateway API's kinds follow those of https://github.com/kubernetes-sigs/gateway-api.
Copyright The Kubernetes Authors. The licence is the same as Bramble's own, in the file LICENSE.`;

/** The folders of the packages that these files are of, each once. @param files paths, of any files */
export function packagesOf(files: readonly string[]): string[] {
  const folders = files.map((file) => /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0]);
  return [...new Set(folders.filter((folder) => folder !== undefined))].toSorted();
}

/**
 * What the licences of packages want to go along with their code: name, version, copyright and terms of each.
 *
 * @param folders of the packages
 * @throws Error for a package that says nothing of its licence
 */
export function notices(folders: readonly string[]): string {
  const line = '-'.repeat(80);
  const parts = folders.map((folder) => {
    const about = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Record<string, unknown>;
    const title = `${String(about['name'])} ${String(about['version'])} (${String(about['license'])})`;
    return `${line}\n${title}\n\n${licenseOf(folder).trim()}\n`;
  });
  return `Bramble holds code or data of these packages.\n\n${parts.join('\n')}\n${line}\n${GATEWAY_API}\n`;
}

/** The licence's text: of its file, else of the README's part about it. */
function licenseOf(folder: string): string {
  const names = readdirSync(folder).filter((name) => LICENSE.test(name));
  if (names.length > 0) return names.map((name) => readFileSync(join(folder, name), 'utf8').trim()).join('\n\n');
  const [, text] = /^#+ +licen[cs]e\s+(.+)/ims.exec(readFileSync(join(folder, 'README.md'), 'utf8')) ?? [];
  if (text === undefined) throw new Error(`${folder} has no licence that could go along`);
  return text;
}
