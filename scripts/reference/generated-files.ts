import { configVariables } from '../../src/settings/shelf-inventory.ts';
import { annotationsPage } from './annotations-page.ts';
import { commandsPage } from './commands-page.ts';
import { settingsPage } from './settings-page.ts';

/** The files that follow from the code, by path. */
export function generatedFiles(): Readonly<Record<string, string>> {
  return {
    'docs/settings.md': settingsPage(),
    'docs/annotations.md': annotationsPage(),
    'docs/commands.md': commandsPage(),
    'ansible/roles/bramble/files/variables.txt': `${configVariables().join('\n')}\n`,
  };
}
