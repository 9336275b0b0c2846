import type { DocumentPath } from './problems/document-path.ts'
import type { ProblemList } from './problems/problem-list.ts'
import type { YamlMapping } from './yaml/yaml-tree.ts'

/** The keys of one kind of mapping. */
export interface KnownKeys {
  readonly used: readonly string[]
}

/** Keys under which an operator names those that it runs after: ours, and those of Argo, Azkaban and GitLab. */
export const dependencyKeys = ['depends_on', 'dependsOn', 'dependencies', 'needs'] as const

export const documentKeys: KnownKeys = {
  used: [
    'dag',
    'name',
    'params',
    'parameters',
    'schedule',
    'timezone',
    'tz',
    'cache',
    'notify',
    'max_active_runs',
    'pool',
    'priority',
  ],
}

export const dagKeys: KnownKeys = {
  used: [
    'operator_list',
    'operator_rels',
    'operator_details',
    'params',
    'name',
    'cache',
    'schedule',
    'max_active_runs',
    'pool',
    'priority',
  ],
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
    'resources',
    'retries',
    'retry_delay',
    'cache',
    'timeout',
    'trigger_rule',
    'when',
    ...dependencyKeys,
    'task',
    'args',
    'kwargs',
    'queue',
    'pool',
    'priority',
  ],
}

export const edgeKeys: KnownKeys = {
  used: ['target', 'source_index', 'target_index', 'order'],
}

export const retryKeys: KnownKeys = {
  used: ['max', 'backoff', 'backoff_max', 'jitter'],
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
  if: 'when: evaluate.auc > 0.75',
  condition: 'when: evaluate.auc > 0.75',
  catchup: "schedule: { cron: '0 2 * * *', catch_up: none }",
}

/** Warns of keys that Celeriac does not know. Keys that begin with `x-` are the author's own. */
export function checkKeys(
  mapping: YamlMapping,
  path: DocumentPath,
  known: KnownKeys,
  problems: ProblemList,
): void {
  for (const key of mapping.entries.keys()) {
    if (known.used.includes(key) || key.startsWith('x-')) continue
    const keyPath = [...path, key]
    const spelling = Object.hasOwn(spellings, key) ? spellings[key] : undefined
    const [name = ''] = spelling?.split(':') ?? []
    const suggestion = known.used.includes(name) ? name : problems.nearest(key, known.used)
    const spelt = spelling !== undefined && suggestion === name
    const hint = spelt
      ? `it is ignored; write ${spelling}`
      : suggestion === undefined
        ? 'it is kept and ignored'
        : `did you mean ${suggestion}?`
    const message = `${JSON.stringify(key.slice(0, 80))} is not a known key; ${hint}`
    problems.add({ code: 'unknown_key', message, path: keyPath, atKey: true, suggestion })
  }
}
