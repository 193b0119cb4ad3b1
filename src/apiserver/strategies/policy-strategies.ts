import { randomUUID } from 'node:crypto';
import type {
  HorizontalPodAutoscaler,
  LimitRange,
  PodDisruptionBudget,
  PriorityClass,
  ResourceQuota,
  RuntimeClass,
} from '../../api/objects.ts';
import { validateAutoscaler, validateAutoscalerStatus } from '../../api/validation/autoscaler.ts';
import { validateLimitRange } from '../../api/validation/limit-range.ts';
import {
  validateDisruptionBudget,
  validateDisruptionBudgetStatus,
  validatePriorityClass,
  validatePriorityClassUpdate,
  validateRuntimeClass,
  validateRuntimeClassUpdate,
} from '../../api/validation/policy.ts';
import { validateQuota, validateQuotaStatus, validateQuotaUpdate } from '../../api/validation/quota.ts';
import { autoscalerConversion } from '../registry/autoscaler-conversion.ts';
import type { Strategy } from '../registry/strategy.ts';
import { metaOf } from '../registry/object-meta.ts';

/** Kinds that bound what pods get and how they go. */

export const autoscalerStrategy: Strategy = {
  // The rules are those of the form that is stored.
  validate: (object) =>
    validateAutoscaler(
      (object.apiVersion === 'autoscaling/v1'
        ? autoscalerConversion.toStored(object)
        : object) as unknown as HorizontalPodAutoscaler,
    ),
  subresources: {
    status: {
      type: 'update',
      validateUpdate: (object) => validateAutoscalerStatus(object as unknown as HorizontalPodAutoscaler),
    },
  },
};

export const disruptionBudgetStrategy: Strategy = {
  allowUnconditionalUpdate: false,
  validate: (object) => validateDisruptionBudget(object as PodDisruptionBudget),
  subresources: {
    status: {
      type: 'update',
      validateUpdate: (object) => validateDisruptionBudgetStatus(object as PodDisruptionBudget),
    },
  },
};

export const limitRangeStrategy: Strategy = {
  allowCreateOnUpdate: true,
  prepareForCreate(object) {
    metaOf(object).name ||= randomUUID();
  },
  validate: (object) => validateLimitRange(object as LimitRange),
};

export const priorityClassStrategy: Strategy = {
  validate: (object) => validatePriorityClass(object as unknown as PriorityClass),
  validateUpdate: (object, old) =>
    validatePriorityClassUpdate(object as unknown as PriorityClass, old as unknown as PriorityClass),
};

export const quotaStrategy: Strategy = {
  returnsDeletedObject: true,
  validate: (object) => validateQuota(object as ResourceQuota),
  validateUpdate: (object, old) => validateQuotaUpdate(object as ResourceQuota, old as ResourceQuota),
  subresources: {
    status: { type: 'update', validateUpdate: (object) => validateQuotaStatus(object as ResourceQuota) },
  },
};

export const runtimeClassStrategy: Strategy = {
  allowCreateOnUpdate: true,
  allowUnconditionalUpdate: false,
  validate: (object) => validateRuntimeClass(object as unknown as RuntimeClass),
  validateUpdate: (object, old) =>
    validateRuntimeClassUpdate(object as unknown as RuntimeClass, old as unknown as RuntimeClass),
};
