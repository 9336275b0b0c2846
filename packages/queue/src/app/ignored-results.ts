import { innerNodes, nodeFromDict, type CanvasStep, type Node, type TaskNode } from '@celeriac/celery'

/** Tells whether a result goes unstored. `said` is the choice of the call, or null when it leaves that to the task. */
export type IsIgnored = (task: string, said: boolean | null | undefined) => boolean

const none: ReadonlySet<string> = new Set()

/**
 * Finds the tasks of a plan whose results nobody will store, because waiting for them would never end. That is known when
 * the call says so, or when this program declares the task.
 */
export function ignoredResults(steps: readonly CanvasStep[], isIgnored: IsIgnored): ReadonlySet<string> {
  let ignored: Set<string> | null = null
  const add = (id: string | null | undefined): void => {
    if (id) (ignored ??= new Set()).add(id)
  }
  for (const step of steps) {
    if (step.kind !== 'publish') continue
    const { id, task, ignoreResult, chain, chord } = step.call
    if (isIgnored(task, ignoreResult)) add(id)
    for (const dict of [...(chain ?? []), ...(chord === null ? [] : [chord])])
      for (const { options, task: name } of tasksOf(nodeFromDict(dict)))
        if (isIgnored(name, options.ignore_result)) add(options.task_id)
  }
  return ignored ?? none
}

const tasksOf = (node: Node): readonly TaskNode[] =>
  node.kind === 'task' ? [node] : innerNodes(node).flatMap(tasksOf)
