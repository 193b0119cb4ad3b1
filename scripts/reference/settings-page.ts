import { expected, type Schema } from '../../src/settings/schema.ts';
import { placeOf, type Setting, variableOf } from '../../src/settings/setting.ts';
import { settingRows } from '../../src/settings/settings-table.ts';
import { markdownTable } from './markdown-table.ts';

const HEAD = `# Settings

<!-- Written by \`npm run reference\` from src/settings/settings-table.ts. -->

\`bramble.yaml\` describes a shelf: its \`boards\`, each with the \`role\` \`control\` or \`worker\`, and the settings below.
[bramble-example.yaml](../ansible/bramble-example.yaml) is a start, and \`bramble inventory --schema\` prints a schema for editors.

A setting stands at the **top** of the file, under one **board**, or at **both** places; a board's own value then replaces the one
at the top. Inventories that are written by hand use the name in the last column.
`;

const SECTIONS: readonly (readonly [Setting['scope'], title: string, text: string])[] = [
  [
    'cluster',
    'The cluster',
    'These live in the ConfigMap `kube-system/bramble-network`. `bramble apply` changes them at once.',
  ],
  [
    'board',
    'Boards',
    "These live in each board's `/etc/bramble/config.yaml`. A change restarts Bramble on one board after the other; pods run on.",
  ],
  ['system', 'The operating system', 'A card sets these at its first start. The playbook changes them later.'],
  ['shelf', 'Cards and logins', 'Only `bramble flash`, `bramble image` and the playbook read these.'],
];

/** docs/settings.md. */
export function settingsPage(): string {
  const sections = SECTIONS.map(([scope, title, text]) => {
    const rows = settingRows(scope).map(([name, row]) => {
      const variable = variableOf(name, row);
      return [
        `\`${name}\``,
        placeOf(row),
        meaningOf(row),
        defaultOf(row),
        variable === undefined ? '' : `\`${variable}\``,
      ];
    });
    return `## ${title}\n\n${text}\n\n${markdownTable(['setting', 'place', 'meaning', 'default', 'inventory'], rows)}`;
  });
  return [HEAD, ...sections].join('\n');
}

function meaningOf({ about, isFixed, type }: Setting): string {
  return `${about}${isFixed === true ? ' It cannot change once the cluster is founded.' : ''} Takes ${takes(type)}.`;
}

function takes(type: Schema): string {
  return type.items === undefined ? expected(type) : `a list, each ${expected(type.items)}`;
}

function defaultOf({ default: value }: Setting): string {
  const text = typeof value === 'string' ? value : (JSON.stringify(value) ?? '');
  return ['', '[]', '{}'].includes(text) ? '' : `\`${text}\``;
}
