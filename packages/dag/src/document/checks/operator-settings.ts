import {
  defaultRetryPolicy,
  defaultTriggerRule,
  type JsonValue,
  type RetryPolicy,
  type TriggerRule,
  triggerRules,
} from '@celeriac/core'
import { z } from 'zod'
import { checkKeys, retryKeys } from '../document-keys.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import { parseDurationMs } from '../../values/duration.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import { checkSchema } from '../problems/schema-problems.ts'
import { usualDuration } from '../../values/spelled-duration.ts'
import { yaml11Value } from '../../values/yaml11-values.ts'
import type { YamlMapping } from '../yaml/yaml-tree.ts'

const day = 86_400_000
const durationForm = 'must be a duration: seconds, or a string such as "10s", "5m" or "1h30m"'

export const duration = (range: { readonly minMs: number; readonly maxMs: number; readonly text: string }) =>
  z.unknown().transform((value, context) => {
    const ms = parseDurationMs(usualDuration(value))
    if (ms !== null && ms >= range.minMs && ms <= range.maxMs) return ms
    context.issues.push({ code: 'custom', message: ms === null ? durationForm : range.text, input: value })
    return z.NEVER
  })

/** Airflow's names of rules that exist here. */
const otherRuleNames: Readonly<Record<string, TriggerRule>> = {
  none_failed_min_one_success: 'none_failed',
  none_failed_or_skipped: 'none_failed',
}

/** Airflow's rules that have no equal here, with the nearest one. */
const missingRules: Readonly<Record<string, string>> = {
  all_failed: 'one_failed runs it after the first failure',
  all_done_min_one_success: 'one_success runs it after the first success',
  one_done: 'all_done runs it when all upstream operators have finished',
  none_skipped: 'all_success runs it when none was skipped and none failed',
  all_skipped: 'all_done runs it whatever the outcome of the upstream operators',
}

const backoff = duration({ minMs: 0, maxMs: 7 * day, text: 'must be at most 7 days' })

const retryCount = z.int().min(0).max(1_000)

const retriesSchema = z
  .looseObject({
    max: retryCount,
    backoff: backoff.nullish(),
    backoff_max: backoff.nullish(),
    jitter: z.preprocess((value) => yaml11Value(value as JsonValue, ['boolean']), z.boolean().nullish()),
  })
  .refine((retries) => (retries.backoff ?? 0) <= (retries.backoff_max ?? Infinity), {
    path: ['backoff_max'],
    error: 'must not be less than backoff',
  })

const timeout = duration({ minMs: 1, maxMs: 365 * day, text: 'must be more than 0 and at most 365 days' })

/** Returns null for what is no valid `timeout`. */
export const parseTimeoutMs = (value: JsonValue): number | null => timeout.safeParse(value).data ?? null

const settingsSchema = {
  retries: retriesSchema,
  /** `retries: 3` */
  retry_count: retryCount,
  timeout,
  retry_delay: backoff,
  trigger_rule: z.preprocess(
    (value) =>
      typeof value === 'string' && Object.hasOwn(otherRuleNames, value) ? otherRuleNames[value] : value,
    z.enum(triggerRules),
  ),
  executor: z.string(),
} as const

export interface OperatorSettings {
  readonly executor: string | null
  readonly retry: RetryPolicy
  readonly timeoutMs: number | null
  readonly triggerRule: TriggerRule
}

/** Reads what an operator says about how it is run. Null counts as absent; faults are reported and give defaults. */
export function readOperatorSettings(
  details: YamlMapping,
  path: DocumentPath,
  problems: ProblemList,
  usualRetries: number | null,
): OperatorSettings {
  const read = <K extends keyof typeof settingsSchema>(schema: K, key: string = schema) => {
    const node = details.entries.get(key)?.node
    if (node === undefined || node.value === null) return null
    if (key === 'retries' && node.kind === 'mapping') checkKeys(node, [...path, key], retryKeys, problems)
    return checkSchema(settingsSchema[schema], node.value, [...path, key], problems) as z.output<
      (typeof settingsSchema)[K]
    > | null
  }
  const isCount = ['number', 'string'].includes(typeof details.entries.get('retries')?.node.value)
  const retries = isCount ? { max: read('retry_count', 'retries') ?? 0 } : read('retries')
  return {
    executor: read('executor'),
    retry: retryPolicyOf(
      retries ?? (usualRetries === null ? null : { max: usualRetries }),
      read('retry_delay'),
    ),
    timeoutMs: read('timeout'),
    triggerRule: isMissingRule(details, path, problems)
      ? defaultTriggerRule
      : (read('trigger_rule') ?? defaultTriggerRule),
  }
}

function isMissingRule(details: YamlMapping, path: DocumentPath, problems: ProblemList): boolean {
  const rule = details.entries.get('trigger_rule')?.node.value
  if (typeof rule !== 'string' || !Object.hasOwn(missingRules, rule)) return false
  const message = `there is no trigger_rule ${rule}; the closest match: ${missingRules[rule]}`
  problems.add({ code: 'invalid_value', message, path: [...path, 'trigger_rule'] })
  return true
}

/** `retry_delay` is Airflow's: the same delay before each retry. */
function retryPolicyOf(
  retries: Partial<z.output<typeof retriesSchema>> | null,
  retryDelayMs: number | null,
): RetryPolicy {
  if (retries === null) return defaultRetryPolicy
  const given =
    retryDelayMs === null
      ? retries
      : { backoff: retryDelayMs, backoff_max: retryDelayMs, jitter: false, ...retries }
  const backoffMs = given.backoff ?? Math.min(defaultRetryPolicy.backoffMs, given.backoff_max ?? Infinity)
  return {
    max: given.max ?? 0,
    backoffMs,
    backoffMaxMs: given.backoff_max ?? Math.max(defaultRetryPolicy.backoffMaxMs, backoffMs),
    jitter: given.jitter ?? defaultRetryPolicy.jitter,
  }
}
