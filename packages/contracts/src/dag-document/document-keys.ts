import type { DocumentPath } from './document-path.ts'
import type { ProblemList } from './problem-list.ts'
import type { YamlMapping } from './yaml/yaml-tree.ts'

/** Keys of one kind of mapping, by what Celeriac does with them. */
export interface KnownKeys {
  readonly used: readonly string[]
  /** Kept, but not acted upon yet: a warning. */
  readonly ignored: readonly string[]
  /** Not acted upon yet, and they would change what runs: an error. */
  readonly unsupported: readonly string[]
}

/** Keys under which an operator names those that it runs after: ours, and those of Argo, Azkaban and GitLab. */
export const dependencyKeys = ['depends_on', 'dependsOn', 'dependencies', 'needs'] as const

export const documentKeys: KnownKeys = {
  used: ['dag', 'name', 'params', 'schedule', 'timezone', 'tz', 'max_active_runs'],
  ignored: ['pool', 'priority'],
  unsupported: [],
}

export const dagKeys: KnownKeys = {
  used: [
    'operator_list',
    'operator_rels',
    'operator_details',
    'params',
    'name',
    'schedule',
    'max_active_runs',
  ],
  ignored: ['pool', 'priority'],
  unsupported: [],
}

export const operatorKeys: KnownKeys = {
  used: [
    'algo_name',
    'data_type',
    'type',
    'cn_name',
    'coordinate',
    'params',
    'executor',
    'platform',
    'retries',
    'retry_delay',
    'timeout',
    'trigger_rule',
    ...dependencyKeys,
    'task',
    'args',
    'kwargs',
    'queue',
  ],
  ignored: ['cache', 'resources', 'pool', 'priority'],
  unsupported: ['when'],
}

export const edgeKeys: KnownKeys = {
  used: ['target', 'source_index', 'target_index', 'order'],
  ignored: [],
  unsupported: [],
}

export const retryKeys: KnownKeys = {
  used: ['max', 'backoff', 'backoff_max', 'jitter'],
  ignored: [],
  unsupported: [],
}

/** Keys of other systems whose meaning has another spelling here. */
const spellings: Readonly<Record<string, string>> = {
  depends: 'depends_on: [a, b]',
  upstream: 'depends_on: [a, b]',
  deps: 'depends_on: [a, b]',
  retry: 'retries: { max: 2, backoff: 10s }',
  retryStrategy: 'retries: { max: 2, backoff: 10s }',
  retry_exponential_backoff: 'retries: { max: 2, backoff: 10s }',
  max_retry_delay: 'retries: { max: 2, backoff: 10s, backoff_max: 10m }',
  failRetryTimes: 'retries: { max: 2, backoff: 10s }',
  execution_timeout: 'timeout: 10m',
  activeDeadlineSeconds: 'timeout: 10m',
  triggerRule: 'trigger_rule: all_done',
  schedule_interval: "schedule: '0 2 * * *'",
  cron: "schedule: '0 2 * * *'",
  catchup: "schedule: { cron: '0 2 * * *', catch_up: none }",
}

/**
 * Reports the keys of a mapping that are unknown or not acted upon. Keys that start with `x-` are the author's own;
 * a key whose value is null counts as absent.
 */
export function checkKeys(
  mapping: YamlMapping,
  path: DocumentPath,
  known: KnownKeys,
  problems: ProblemList,
): void {
  const all = [...known.used, ...known.ignored, ...known.unsupported]
  for (const [key, { node }] of mapping.entries) {
    if (known.used.includes(key) || key.startsWith('x-')) continue
    const keyPath = [...path, key]
    if (known.unsupported.includes(key)) {
      if (node.value === null) continue
      const message = `${key} is not supported by this version, and without it the run would be another one; remove it`
      problems.add({ code: 'unsupported_feature', message, path: keyPath, atKey: true })
    } else if (known.ignored.includes(key)) {
      if (node.value === null) continue
      const message = `${key} is kept, but this version does not act upon it`
      problems.add({ code: 'ignored_key', message, path: keyPath, atKey: true })
    } else {
      const spelling = Object.hasOwn(spellings, key) ? spellings[key] : undefined
      const [name = ''] = spelling?.split(':') ?? []
      const suggestion = all.includes(name) ? name : problems.nearest(key, all)
      const spelt = spelling !== undefined && suggestion === name
      const hint = spelt
        ? `it is ignored; write ${spelling}`
        : suggestion === undefined
          ? 'it is kept and ignored'
          : `did you mean ${suggestion}?`
      const message = `${JSON.stringify(key.slice(0, 80))} is not a key that Celeriac knows; ${hint}`
      problems.add({ code: 'unknown_key', message, path: keyPath, atKey: true, suggestion })
    }
  }
}
