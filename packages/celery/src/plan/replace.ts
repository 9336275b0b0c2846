/** Plans what a running task can do to the canvas that it is part of. */
import { callHeader, readIdentity, writeIdentity } from '../call/call-identity.ts'
import { defined } from '../protocol/defined.ts'
import type { TaskCall } from '../protocol/task-call.ts'
import { ImproperlyConfigured } from '../result/task-errors.ts'
import { currentTask, type EndedTask } from './after-task.ts'
import { emptyCall, listOption } from '../canvas/call.ts'
import type { CanvasPlan } from './canvas-step.ts'
import { chordSize } from '../canvas/chord-size.ts'
import { freezeNode, type CanvasContext, type FreezeIds } from '../canvas/freeze.ts'
import { addHeaders } from '../canvas/headers.ts'
import { failedPartOption } from './chord-options.ts'
import { extendOption, link, linkError } from '../canvas/links.ts'
import {
  canvasError,
  chainNode,
  chordNode,
  nodeFromDict,
  taskNode,
  withOptions,
  type GroupNode,
  type Node,
} from '../canvas/node.ts'
import { pipe } from '../canvas/pipe.ts'
import { applyNode } from './plan.ts'
import { PlanDraft } from './plan-draft.ts'
import type { SignatureDict } from '../protocol/signature-dict.ts'

/** Every task of a replacement names the calls that it stands for in this header. */
export const flowHeader = 'celeriac_flow'

/**
 * With `ctx.replace`, another canvas takes the place of the running task, with its id, its chord, its callbacks and the
 * rest of its chain. The task itself then ends without a result. Whoever waits for it hears from what took its place:
 * with Celery's rpc:// nobody does, because there a replacement answers to the worker.
 *
 * @param flow the value of {@link flowHeader}.
 * @throws ImproperlyConfigured, as Celery and with its words, for an empty chain and for a signature that is part of a chord.
 */
export function replaceTask(
  running: EndedTask,
  signature: SignatureDict,
  worker: CanvasContext,
  flow?: string,
): CanvasPlan {
  const { call } = running
  const context = { ...worker, replyTo: call.replyTo ?? worker.replyTo }
  const replacement = nodeFromDict(signature)
  if (replacement.options.chord)
    throw new ImproperlyConfigured(['A signature replacing a task must not be part of a chord'])
  if (replacement.kind === 'chain' && replacement.steps.length === 0)
    throw new ImproperlyConfigured(['Cannot replace with an empty chain'])

  const called = (call.callbacks ?? []).reduce<Node>(link, inFlow(withOneResult(replacement, call), flow))
  const linked = (call.errbacks ?? []).reduce<Node>(linkError, called)
  const ids = { ...placeOf(call), taskId: call.id }
  const nesting = { replaced_task_nesting: call.replacedTaskNesting + 1 }
  const frozen = withOptions(freezeNode(callbacksAtTheEnd(linked), ids, context).node, {
    root_id: call.rootId,
    ...nesting,
  })
  const marked =
    frozen.kind === 'chain'
      ? { ...frozen, steps: frozen.steps.map((step) => withOptions(step, nesting)) }
      : frozen
  const rest = [...(call.chain ?? [])].reverse().map((step) => withOptions(nodeFromDict(step), nesting))

  const draft = new PlanDraft({ ...context, current: currentTask(running) })
  return draft.finish(applyNode(rest.reduce<Node>(pipe, marked), emptyCall, draft))
}

const inFlow = (node: Node, flow: unknown): Node =>
  typeof flow === 'string' ? addHeaders(node, { [flowHeader]: flow }) : node

/** A group has no result that could take the place of a task's; its members' results as a list can. */
function withOneResult(node: Node, call: TaskCall): Node {
  if (node.kind === 'group') return accumulated(node, call)
  const last = node.kind === 'chain' ? node.steps.at(-1) : undefined
  if (node.kind !== 'chain' || last?.kind !== 'group') return node
  return chainNode([...node.steps.slice(0, -1), accumulated(last, call)], node.options)
}

/** The body stores the call's result, so it needs the instance by which the call's handle knows that result. */
function accumulated(group: GroupNode, call: TaskCall): Node {
  const body = taskNode('celery.accumulate', { kwargs: { index: 0 } })
  const { instance } = readIdentity(call)
  return chordNode(
    group.members,
    instance.text === '' ? body : addHeaders(body, { [callHeader]: writeIdentity({ instance }) }),
  )
}

/** Callbacks of a chain would follow whatever is chained to it; they belong to its last step. */
function callbacksAtTheEnd(node: Node): Node {
  const callbacks = listOption(node.options.link)
  const last = node.kind === 'chain' ? node.steps.at(-1) : undefined
  if (node.kind !== 'chain' || last === undefined || callbacks.length === 0) return node
  const { link: _moved, ...options } = node.options
  return chainNode([...node.steps.slice(0, -1), extendOption(last, 'link', callbacks)], options)
}

/**
 * With `ctx.addToChord`, the chord of the running task waits for one more signature, which is called at once.
 *
 * @throws AppError TASK_CANVAS_INVALID when the task is no member of a chord.
 */
export function addToChord(running: EndedTask, signature: SignatureDict, context: CanvasContext): CanvasPlan {
  const { call } = running
  if (call.chord === null || call.group === null) throw canvasError('the task is not a member of any chord')
  if (call.chord.options[failedPartOption] !== undefined)
    throw canvasError(
      'a member that is retried after its failure cannot add to its chord; apply the chord again',
    )
  const added = inFlow(nodeFromDict(signature), call.headers[flowHeader])
  const frozen = withOptions(freezeNode(added, placeOf(call), context).node, {
    root_id: call.rootId,
  })
  const draft = new PlanDraft({ ...context, current: currentTask(running) })
  draft.steps.push({ kind: 'grow_chord', groupId: call.group, members: chordSize(frozen) })
  return draft.finish(applyNode(frozen, emptyCall, draft))
}

/** Gives the place of a task in its group and chord. */
const placeOf = ({ chord, group, groupIndex }: TaskCall): FreezeIds =>
  defined({ chord, groupId: group, groupIndex })
