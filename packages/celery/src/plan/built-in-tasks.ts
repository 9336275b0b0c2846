/** Every Celery worker has these tasks. This is the part of them that can be decided without running anything. */
import type { TaskObject, TaskValue } from '../protocol/task-value.ts'
import { taskIdsOf } from '../result/join-results.ts'
import type { ChordPart, ResultTuple } from '../result/task-meta.ts'
import type { CanvasPlan } from './canvas-step.ts'
import { chunksGroup } from '../canvas/chunks.ts'
import { canvasError, chordNode, groupNode, nodeFromDict, type Node } from '../canvas/node.ts'
import { planNode } from './plan.ts'
import type { PlanContext } from './plan-draft.ts'

/** Gives the calls that `celery.map` and `celery.starmap` make, one after the other, in the process of the worker. */
export function sequenceCalls(
  name: 'celery.map' | 'celery.starmap',
  kwargs: TaskObject,
): { readonly task: string; readonly calls: readonly (readonly TaskValue[])[] } {
  const node = nodeFromDict(kwargs['task'] ?? null)
  if (node.kind !== 'task') throw canvasError('only a task can be mapped')
  const items = listOf(kwargs['it'], 'it')
  return {
    task: node.task,
    calls: name === 'celery.map' ? items.map((item) => [item]) : items.map((item) => listOf(item, 'it')),
  }
}

/** `celery.accumulate` returns its arguments as a list, or the one at `index`. */
export function accumulate(args: readonly TaskValue[], kwargs: TaskObject): TaskValue {
  const { index } = kwargs
  if (index === undefined || index === null) return args
  const value = args.at(Number(index))
  if (value === undefined) throw canvasError('there is no argument at this index', { index: Number(index) })
  return value
}

/** Plans what the worker publishes when `celery.chunks`, `celery.group` or `celery.chord` is called as a task. */
export function planBuiltIn(
  name: 'celery.chunks' | 'celery.group' | 'celery.chord',
  args: readonly TaskValue[],
  kwargs: TaskObject,
  context: PlanContext,
): CanvasPlan {
  if (name === 'celery.chunks')
    return planNode(chunksGroup(named(['task', 'it', 'n'], args, kwargs)), {}, context)
  if (name === 'celery.group') {
    const given = named(['tasks', 'result', 'group_id', 'partial_args', 'add_to_parent'], args, kwargs)
    const members = listOf(given['tasks'], 'tasks').map((task) => nodeFromDict(task))
    const options = typeof given['group_id'] === 'string' ? { task_id: given['group_id'] } : {}
    return planNode(groupNode(members, options), partialOf(given), context)
  }
  const given = named(['header', 'body', 'partial_args'], args, kwargs)
  const { header = null, body = null } = given
  const members = Array.isArray(header)
    ? (header as readonly TaskValue[]).map((member) => nodeFromDict(member))
    : membersOf(nodeFromDict(header))
  return planNode(chordNode(members, nodeFromDict(body), partialOf(given)), {}, context)
}

const partialOf = (given: TaskObject) => ({ args: listOf(given['partial_args'] ?? [], 'partial_args') })

/** Publishers whose backend does not count parts send `celery.chord_unlock`, which polls for this state. */
export type UnlockState =
  /** The task is retried and asks again later. */
  | { readonly kind: 'wait' }
  /** The parts go to `completeChord`. */
  | { readonly kind: 'complete'; readonly parts: readonly ChordPart[] }

/**
 * Tells `celery.chord_unlock` whether the header has ended.
 *
 * @param results of the header, as the message has them.
 * @param found the state of each task that has ended.
 */
export function unlockState(
  groupId: string,
  results: readonly ResultTuple[],
  found: ReadonlyMap<string, { readonly status: string; readonly result: TaskValue }>,
): UnlockState {
  const parts = results.flatMap(taskIdsOf).map((taskId, groupIndex): ChordPart | null => {
    const meta = found.get(taskId)
    return meta === undefined
      ? null
      : { groupId, taskId, groupIndex, state: meta.status, result: meta.result }
  })
  const known = parts.filter((part) => part !== null)
  return known.length === parts.length ? { kind: 'complete', parts: known } : { kind: 'wait' }
}

const membersOf = (node: Node): readonly Node[] => (node.kind === 'group' ? node.members : [node])

/** Gives positional arguments the names of Python's parameters. */
const named = (names: readonly string[], args: readonly TaskValue[], kwargs: TaskObject): TaskObject => ({
  ...Object.fromEntries(args.map((value, index) => [names[index] ?? `${index}`, value])),
  ...kwargs,
})

function listOf(value: TaskValue | undefined, name: string): readonly TaskValue[] {
  if (!Array.isArray(value)) throw canvasError('an argument is not a list', { argument: name })
  return value as readonly TaskValue[]
}
