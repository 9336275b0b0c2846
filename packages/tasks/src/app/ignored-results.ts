import { headerMembers, nodeFromDict, type CanvasStep, type Node } from '@celeriac/celery'

/** Whether nobody stores what a task returns: `said` is what its call says, null where it leaves that to the task. */
export type IsIgnored = (task: string, said: boolean | null | undefined) => boolean

const none: ReadonlySet<string> = new Set()

/**
 * Ids of the tasks of a plan whose results nobody will ever store: to wait for them is to wait for ever. Known where the
 * call says so, or this program declares the task.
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

function tasksOf(node: Node): readonly Extract<Node, { kind: 'task' }>[] {
  switch (node.kind) {
    case 'task':
      return [node]
    case 'chain':
      return node.steps.flatMap(tasksOf)
    case 'group':
      return node.members.flatMap(tasksOf)
    case 'chord':
      return [...headerMembers(node).flatMap(tasksOf), ...tasksOf(node.body)]
  }
}
