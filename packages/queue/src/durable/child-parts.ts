/**
 * Each task inside a child's chain or chord reports its own result. When the parent's retry sends the canvas again, a
 * built-in task that returns that result stands in for the finished one.
 */
import {
  decodeJson,
  defined,
  link,
  taskNode,
  withOptions,
  type Node,
  type SignatureDict,
  type SignatureOptions,
  type TaskNode,
} from '@celeriac/celery'
import { retryOfHeader } from '@celeriac/contracts/task-messages'
import { derivedIds } from '../worker/plain/settling/step-runner.ts'
import { describeWork, hiddenArguments, listMemberKeys } from './child-signatures.ts'
import { digest } from './journal-records.ts'
import type { StepOutcome } from './step-protocol.ts'

export interface PartsOrder {
  readonly attempt: number
  readonly route: SignatureOptions
  /** The results that earlier attempts have reported, by the keys of their answers. */
  readonly finished: ReadonlyMap<string, StepOutcome>
  /** Makes the callback that stores a result under this key. */
  readonly report: (key: string) => SignatureDict
}

/** A task's key stays the same in all attempts, unless it or a task before it gets other arguments. */
function mapParts(node: Node, scope: string, change: (task: TaskNode, key: string) => Node): Node {
  const mapMembers = (members: readonly Node[]): readonly Node[] => {
    const keys = listMemberKeys(scope, members)
    return members.map((member, index) => mapParts(member, keys[index] ?? '', change))
  }
  switch (node.kind) {
    case 'task':
      return change(node, `answer:${digest(scope, 'part')}`)
    case 'group':
      return { ...node, members: mapMembers(node.members) }
    case 'chain': {
      let before = scope
      return {
        ...node,
        steps: node.steps.map((step) =>
          mapParts(step, (before = digest(before, describeWork(step))), change),
        ),
      }
    }
    case 'chord': {
      const { header, body } = node
      return {
        ...node,
        header: 'kind' in header ? { ...header, members: mapMembers(header.members) } : mapMembers(header),
        body: mapParts(body, digest(scope, describeWork(node)), change),
      }
    }
  }
}

export function trackParts(
  node: Node,
  scope: string,
  { attempt, route, finished, report }: PartsOrder,
): Node {
  if (node.kind === 'task') return node
  return mapParts(node, scope, (task, key) => {
    const { text, isPrivate } = finished.get(key) ?? {}
    if (text !== undefined) {
      const options = { ...route, ...(isPrivate === true && hiddenArguments) }
      return taskNode('celery.accumulate', {
        args: [decodeJson(text)],
        kwargs: { index: 0 },
        options,
        immutable: true,
      })
    }
    const idOf = (each: number): string => task.options.task_id ?? derivedIds(`${key}/${each}`)()
    // A task that is durable itself resumes the call that it names.
    const headers =
      attempt === 0 ? undefined : { ...task.options.headers, [retryOfHeader]: idOf(attempt - 1) }
    return link(withOptions(task, { task_id: idOf(attempt), ...defined({ headers }) }), report(key))
  })
}
