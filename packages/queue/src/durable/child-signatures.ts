import { encodeJson, innerNodes, isTaskObject, type Node, type TaskValue } from '@celeriac/celery'
import { digest } from './journal-records.ts'

export const hiddenArguments = { argsrepr: '(...)', kwargsrepr: '{...}' }

/** Marks every task of a canvas as sensitive, because a later one may have private arguments of its own. */
export function hideArguments(value: TaskValue): TaskValue {
  if (Array.isArray(value)) return value.map(hideArguments)
  if (!isTaskObject(value) || typeof value['task'] !== 'string') return value
  const options = hideWithin(value['options'], ['link', 'link_error', 'chord', 'chain'])
  return ['chain', 'group', 'chord'].some((kind) => kind === value['subtask_type'])
    ? { ...value, options, kwargs: hideWithin(value['kwargs'], ['tasks', 'header', 'body']) }
    : { ...value, options: { ...options, ...hiddenArguments } }
}

function hideWithin(given: TaskValue | undefined, names: readonly string[]): Record<string, TaskValue> {
  const copy = isTaskObject(given) ? { ...given } : {}
  for (const name of names) if (copy[name]) copy[name] = hideArguments(copy[name])
  return copy
}

/** Options are left out, because middleware may give each attempt other headers. */
export const describeWork = (node: Node): string =>
  node.kind === 'task'
    ? digest(node.task, encodeJson([node.args, node.kwargs], { nonFinite: 'write' }))
    : digest(node.kind, ...innerNodes(node).map(describeWork))

/** Members are known by their tasks and arguments, because a retry may list other members, or in another order. */
export function listMemberKeys(step: string, members: readonly Node[]): readonly string[] {
  const counts = new Map<string, number>()
  return members.map(describeWork).map((work) => {
    const count = counts.get(work) ?? 0
    counts.set(work, count + 1)
    return digest(step, work, count)
  })
}
