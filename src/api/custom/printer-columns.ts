import { NAME } from '../kinds/columns/column.ts';
import { ageOf } from '../kinds/columns/human-duration.ts';
import type { Column } from '../kinds/kind.ts';
import type { PrinterColumn } from './definition.ts';
import { parseJsonPath } from './json-path.ts';
import { isNumber } from '../exact-json.ts';

const AGE: PrinterColumn = {
  name: 'Age',
  type: 'date',
  jsonPath: '.metadata.creationTimestamp',
  description: 'When the object was created.',
};

/** The columns of `kubectl get` for a custom kind (registry/customresource/tableconvertor). */
export function printerColumns(columns: readonly PrinterColumn[] = [AGE]): Column[] {
  return [NAME, ...(columns.length === 0 ? [AGE] : columns).map(columnOf)];
}

function columnOf({ name, type, jsonPath, format, description, priority = 0 }: PrinterColumn): Column {
  const path = parseJsonPath(jsonPath);
  return {
    name,
    type: type as Column['type'],
    ...(format === undefined ? {} : { format }),
    description: description || `Custom resource definition column (in JSONPath format): ${jsonPath}`,
    priority,
    cell: (object, nowMs) => cellOf(type, path?.find(object)[0], nowMs),
  };
}

function cellOf(type: string, value: unknown, nowMs: number): ReturnType<Column['cell']> {
  if (value === undefined || value === null) return null;
  switch (type) {
    case 'integer':
      if (typeof value === 'bigint') return value;
      return typeof value === 'number' ? Math.trunc(value) : null;
    case 'number':
      return isNumber(value) ? Number(value) : null;
    case 'boolean':
      return typeof value === 'boolean' ? value : null;
    case 'date':
      if (typeof value !== 'string') return null;
      return Number.isNaN(Date.parse(value)) ? '<invalid>' : ageOf(value, nowMs);
    default:
      return typeof value === 'string' ? value : JSON.stringify(value);
  }
}
