import { columnsOf } from '../../api/kinds/columns/columns-of.ts';
import { KindTable } from '../../api/kinds/kind-table.ts';
import { apiVersionOf, qualifiedKind, qualifiedResource, type Kind, type Column } from '../../api/kinds/kind.ts';
import { KINDS } from '../../api/kinds/rows.ts';
import { BuiltInSchema } from '../../api/schema/built-in-schema.ts';
import { autoscalerConversion } from '../registry/autoscaler-conversion.ts';
import { eventConversion } from '../registry/event-conversion.ts';
import type { Catalogue, Conversion, ServedKind } from '../registry/served-kind.ts';
import type { Strategy } from '../registry/strategy.ts';

/** By group version and plural: kinds whose objects are stored in the form of another version. */
const CONVERSIONS: ReadonlyMap<string, Conversion> = new Map<string, Conversion>([
  ['autoscaling/v1/horizontalpodautoscalers', autoscalerConversion],
  ['events.k8s.io/v1/events', eventConversion],
  [
    'storagemigration.k8s.io/v1/storageversionmigrations',
    {
      fromStored: (object) => ({ ...object, apiVersion: 'storagemigration.k8s.io/v1' }),
      toStored: (object) => ({ ...object, apiVersion: 'storagemigration.k8s.io/v1beta1' }),
    },
  ],
]);

const ENDPOINTS_DEPRECATED = 'v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice';

const GENERIC: Strategy = {};

/**
 * The catalogue of built-in kinds, put together from their rows and from what is special about each.
 * @param strategies by qualified resource (`pods`, `deployments.apps`); a kind without an entry is generic
 */
export function builtInKinds(strategies: ReadonlyMap<string, Strategy>): Catalogue {
  return new KindTable(KINDS.map((row) => builtInKind(row, strategies.get(qualifiedResource(row)))));
}

/** One built-in kind, from its row. */
export function builtInKind(row: Kind, strategy = GENERIC): ServedKind {
  const conversion = CONVERSIONS.get(`${apiVersionOf(row)}/${row.plural}`);
  return {
    ...row,
    schema: new BuiltInSchema(row.definition, qualifiedKind(row)),
    strategy,
    ...(row.kind === 'Endpoints' ? { warning: ENDPOINTS_DEPRECATED } : {}),
    // The cells of an autoscaler are made from its stored form, in which the metrics are fields.
    columns: conversion === autoscalerConversion ? columnsOf(row).map(ofStoredAutoscaler) : columnsOf(row),
    ...(conversion === undefined ? {} : { conversion }),
  };
}

function ofStoredAutoscaler(column: Column): Column {
  return { ...column, cell: (object, nowMs) => column.cell(autoscalerConversion.toStored(object), nowMs) };
}
