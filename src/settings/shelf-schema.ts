import type { Schema } from './schema.ts';
import { placeOf } from './setting.ts';
import { NAME, oneOf } from './setting-types.ts';
import { settingRows } from './settings-table.ts';

/** The JSON Schema of bramble.yaml, from the table of settings. */
export function shelfSchema(): Schema {
  const role = {
    ...oneOf('control', 'worker'),
    description: 'control keeps the cluster (1, 3, 5 or 7); worker runs pods.',
  };
  const boards: Schema = {
    type: 'object',
    description: 'The boards, by the names that they have in the cluster.',
    propertyNames: NAME,
    additionalProperties: {
      type: 'object',
      required: ['role'],
      properties: { role, ...propertiesAt('board') },
      additionalProperties: false,
    },
  };
  return {
    type: 'object',
    description: 'A shelf of boards that are one Kubernetes cluster.',
    required: ['boards'],
    properties: { boards, ...propertiesAt('top') },
    additionalProperties: false,
  };
}

function propertiesAt(place: 'top' | 'board'): Record<string, Schema> {
  const rows = settingRows().filter(([, row]) => [place, 'both'].includes(placeOf(row)));
  return Object.fromEntries(
    rows.map(([name, { type, about, default: value }]) => {
      // A text whose default is empty may be written so.
      const accepts = (text: string): boolean => text === value || type.accepts?.(text) !== false;
      return [name, { ...type, accepts, description: about, default: value }];
    }),
  );
}
