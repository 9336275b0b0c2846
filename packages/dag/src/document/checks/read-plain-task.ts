import type { JsonObject, JsonValue, PlainTask } from '@celeriac/core'
import { show, typeNameOf } from '../../values/show-value.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { DagLimits } from '../limits.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import { converted } from '../problems/schema-problems.ts'
import { present, type YamlMapping } from '../yaml/yaml-tree.ts'

/** AMQP's limit of a queue name. Names of tasks have it too, as everywhere in Celeriac. */
const longestNameBytes = 255
const unusableInName = /^\s|\s$|\p{Cc}/u
const encoder = new TextEncoder()

/** What the broker or the platform keeps for itself, as the beginning of a name. */
const reserved = { task: ['celeriac.'], queue: ['celeriac.', 'amq.'] } as const

/** Celery's built-in tasks that send other tasks. Through them a document could forge an operator's message, with any code. */
const forwardingTasks = /^celery\.(?:chain|chord|chord_unlock|chunks|group|map|starmap)$/

/** Reads `task`, `args`, `kwargs`, `queue` and `broker`. Null when any of them has a fault: it was reported. */
export function readPlainTask(
  details: YamlMapping,
  path: DocumentPath,
  limits: DagLimits,
  problems: ProblemList,
): PlainTask | null {
  refuseKeysOfAlgorithms(details, path, problems)
  const name = readName(details, 'task', path, problems)
  const args = readArguments(details, 'args', path, problems)
  const kwargs = readArguments(details, 'kwargs', path, problems)
  const isQueueGiven = present(details, 'queue') !== undefined
  const queue = readName(details, 'queue', path, problems)
  if ((args?.weight ?? 0) + (kwargs?.weight ?? 0) > limits.paramsCharacters) {
    const message = `the arguments have more than ${limits.paramsCharacters} characters; pass a reference to the data`
    const larger = (args?.weight ?? 0) > (kwargs?.weight ?? 0) ? 'args' : 'kwargs'
    problems.add({ code: 'params_too_large', message, path: [...path, larger], atKey: true })
    return null
  }
  if (name === null || args === null || kwargs === null || (isQueueGiven && queue === null)) return null
  if (
    forwardingTasks.test(name) &&
    /celeriac\.run_operator|\$\{\{/.test(JSON.stringify([args.value, kwargs.value]))
  ) {
    const message = `${name} calls the tasks that its arguments name, so they cannot hold \${{ … }} or celeriac.run_operator; make each task an operator instead`
    problems.add({ code: 'invalid_value', message, path: [...path, 'task'] })
    return null
  }
  const task = { name, args: args.value as readonly JsonValue[], kwargs: kwargs.value as JsonObject, queue }
  const broker = present(details, 'broker')?.value
  if (broker === 'tasks') return { ...task, broker }
  // The message does not repeat the value, which may be a URL with a password.
  const message = 'broker can only be tasks, which means CELERIAC_TASK_BROKER_URL'
  if (broker !== undefined) problems.add({ code: 'invalid_value', message, path: [...path, 'broker'] })
  return task
}

/** Refuses what belongs to a task, on an operator that is an algorithm. */
export function refuseTaskKeys(details: YamlMapping, path: DocumentPath, problems: ProblemList): void {
  for (const key of ['args', 'kwargs', 'queue', 'broker']) {
    if (present(details, key) === undefined) continue
    const message = `${key} only applies to an operator with the key task; an algorithm takes params`
    problems.add({ code: 'invalid_value', message, path: [...path, key], atKey: true })
  }
}

function refuseKeysOfAlgorithms(details: YamlMapping, path: DocumentPath, problems: ProblemList): void {
  const refuse = (key: string, message: string): void =>
    problems.add({ code: 'invalid_value', message, path: [...path, key], atKey: true })
  if (present(details, 'algo_name') !== undefined)
    refuse('algo_name', 'an operator is an algorithm (algo_name) or a task (task), not both; remove one')
  const params = present(details, 'params')
  // The console writes an empty mapping for every operator.
  if (params !== undefined && !(params.kind === 'mapping' && params.entries.size === 0))
    refuse('params', 'a task takes args and kwargs, not params')
  if (present(details, 'executor') !== undefined)
    refuse('executor', 'a task has no executor: any worker on its queue runs it; set a queue instead')
}

function readName(
  details: YamlMapping,
  key: 'task' | 'queue',
  path: DocumentPath,
  problems: ProblemList,
): string | null {
  const value = present(details, key)?.value
  if (value === undefined) return null
  const place = [...path, key]
  if (typeof value !== 'string') {
    const message = `${key} must be a string, got ${typeNameOf(value)} ${show(value)}`
    problems.add({ code: 'wrong_type', message, path: place, suggestion: converted(value, 'string') })
    return null
  }
  const taken = reserved[key].find((beginning) => value.startsWith(beginning))
  const isUsable =
    value !== '' && encoder.encode(value).length <= longestNameBytes && !unusableInName.test(value)
  if (isUsable && taken === undefined) return value
  const rule = isUsable
    ? `must not begin with ${taken}: these names are reserved for the platform`
    : `must have 1 to ${longestNameBytes} bytes, no control characters, and no leading or trailing whitespace`
  problems.add({ code: 'invalid_value', message: `${key} ${rule}; got ${show(value)}`, path: place })
  return null
}

const argumentKinds = {
  args: { kind: 'sequence', text: 'a list', none: [] },
  kwargs: { kind: 'mapping', text: 'a mapping', none: {} },
} as const

function readArguments(
  details: YamlMapping,
  key: 'args' | 'kwargs',
  path: DocumentPath,
  problems: ProblemList,
): { readonly value: JsonValue; readonly weight: number } | null {
  const { kind, text, none } = argumentKinds[key]
  const node = present(details, key)
  if (node === undefined) return { value: none, weight: 0 }
  if (node.kind === kind) return node
  const message = `${key} must be ${text}, got ${typeNameOf(node.value)} ${show(node.value)}`
  problems.add({ code: 'wrong_type', message, path: [...path, key] })
  return null
}
