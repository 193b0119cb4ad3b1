import { invalid, required, type FieldError } from '../field-error.ts';
import type { KubeObject, SubjectAccessReviewSpec } from '../objects.ts';
import { each, needed, wellFormed, when } from './checks.ts';
import { validateValueCount } from './label-selector.ts';
import { labelValue, qualifiedName } from './names.ts';

/** A review is not stored, so its metadata says nothing but the namespace of its path. */
export function validateEmptyMeta({ metadata = {} }: KubeObject): FieldError[] {
  const isEmpty = Object.keys(metadata).every((field) => field === 'namespace' || field === 'managedFields');
  return when(!isEmpty, () => invalid('metadata', metadata, 'must be empty'));
}

/** The selectors of the request that a review asks about. Operators of later versions pass. */
export function validateReviewSelectors(attributes: SubjectAccessReviewSpec['resourceAttributes']): FieldError[] {
  return (['fieldSelector', 'labelSelector'] as const).flatMap((field) => {
    const selector = attributes?.[field];
    if (selector === undefined) return [];
    const { rawSelector, requirements } = selector;
    const at = `spec.resourceAttributes.${field}`;
    const [keyCheck, valueCheck] = field === 'labelSelector' ? [qualifiedName, labelValue] : [() => [], () => []];
    return [
      ...when(rawSelector !== undefined && requirements !== undefined, () =>
        invalid(`${at}.rawSelector`, rawSelector, 'may not specified at the same time as requirements'),
      ),
      ...when(rawSelector === undefined && requirements === undefined, () =>
        required(`${at}.requirements`, `when ${at} is specified, requirements or rawSelector is required`),
      ),
      ...each(`${at}.requirements`, requirements, ({ key, operator, values }, here) => [
        ...needed(`${here}.key`, key, keyCheck),
        ...(validateValueCount(operator, values, here) ?? []),
        ...each(`${here}.values`, values, (value, place) => wellFormed(place, value, valueCheck)),
      ]),
    ];
  });
}
