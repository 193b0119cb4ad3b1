import { isFields } from '../patch/safe-keys.ts';
import { inOrder } from './field-order.ts';
import { NO_FIELDS, type FieldSet } from './field-set.ts';
import { goJson, keyElement } from './list-items.ts';
import { entryId, type ManagedEntry } from './managed-fields.ts';
import { parseJson } from '../exact-json.ts';

/**
 * The entries of `metadata.managedFields` as a client sent them; null where one of them cannot be read.
 */
export function entriesFrom(value: unknown): ManagedEntry[] | null {
  if (!Array.isArray(value)) return null;
  const found = new Map<string, ManagedEntry>();
  for (const entry of value as unknown[]) {
    const read = entryFrom(entry);
    if (read === null) return null;
    found.set(entryId(read), read);
  }
  return [...found.values()];
}

function entryFrom(value: unknown): ManagedEntry | null {
  if (!isFields(value)) return null;
  const { manager = '', operation, apiVersion, time, fieldsType, fieldsV1 = {}, subresource = '' } = value;
  if (operation !== 'Apply' && operation !== 'Update') return null;
  if (typeof apiVersion !== 'string' || apiVersion === '' || fieldsType !== 'FieldsV1') return null;
  if (typeof manager !== 'string' || typeof subresource !== 'string') return null;
  const set = setFrom(fieldsV1);
  if (set === null) return null;
  return {
    manager,
    operation,
    apiVersion,
    ...(typeof time === 'string' ? { time } : {}),
    fieldsType,
    fieldsV1: inOrder(set),
    ...(subresource === '' ? {} : { subresource }),
  };
}

/** A set as this server writes it; fields of a sort that it does not know are left out. */
function setFrom(value: unknown): FieldSet | null {
  if (!isFields(value)) return null;
  const set: Record<string, FieldSet> = {};
  for (const [element, below] of Object.entries(value)) {
    if (element === '.') {
      set[element] = NO_FIELDS;
      continue;
    }
    if (element.charAt(1) !== ':') return null;
    const name = nameFrom(element);
    const inner = setFrom(below);
    if (name === null || inner === null) return null;
    if (name !== '') set[name] = inner;
  }
  return set;
}

/** Null: it cannot be read. Empty: not of a sort known here. */
function nameFrom(element: string): string | null {
  const content = element.slice(2);
  try {
    switch (element.charAt(0)) {
      case 'f':
        return element;
      case 'v':
        return `v:${goJson(parseJson(content))}`;
      case 'i':
        return /^-?\d+$/.test(content) ? element : null;
      case 'k': {
        const keys: unknown = parseJson(content);
        return isFields(keys) ? keyElement(Object.entries(keys)) : null;
      }
      default:
        return '';
    }
  } catch {
    return null;
  }
}
