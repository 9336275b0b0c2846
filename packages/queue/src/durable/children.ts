/**
 * A child reports to its parent through a callback and an errback, which every Celery worker publishes with any result
 * backend. They are tasks in the parent's queue that store the outcome as an event. Each member of a group has its own.
 */
import {
  encodeJson,
  endsInGroup,
  flatMembers,
  link,
  linkError,
  nodeFromDict,
  nodeToDict,
  pipe,
  planNode,
} from '@celeriac/celery'
import {
  chunksGroup,
  isStepAnswer,
  stepFailedName,
  stepSucceededName,
  taskNode,
  withOptions,
} from '@celeriac/celery'
import type {
  CanvasPlan,
  Node,
  PlanContext,
  ResultTuple,
  SignatureDict,
  SignatureOptions,
} from '@celeriac/celery'
import { retryOfHeader } from '@celeriac/contracts/task-messages'
import { z } from 'zod'
import type { JournalWrite } from '@celeriac/core'
import type { RegisteredTask } from '../worker/plain/app/registered-task.ts'
import { derivedIds } from '../worker/plain/settling/step-runner.ts'
import { trackParts } from './child-parts.ts'
import { listMemberKeys } from './child-signatures.ts'
import { digest, keptMs, type JournalState, type Children, type StepState } from './journal-records.ts'
import type { StepOutcome } from './step-protocol.ts'

/** Celery passes only an id to an errback that it does not know. */
export type Answer = StepOutcome & { readonly failedId?: string }

/** Answers go through an exchange, because Celery would declare a named queue with other arguments than it has. */
export const answerExchangeOf = (prefix: string): string => `${prefix}celeriac.steps`

export const answerKeyOf = (journalId: string, { name, attempt }: StepState, member: number): string =>
  `answer:${digest(journalId, name, attempt, member)}`

export interface ChildOrder {
  readonly state: JournalState
  readonly step: StepState
  /** Leads to the parent's queue. */
  readonly route: SignatureOptions
  readonly keepMs: number
  /** The results of the tasks inside chains and chords that earlier attempts have finished. */
  readonly finished: ReadonlyMap<string, StepOutcome>
}

/** Plans the same ids whenever it is repeated, and leaves out members that have succeeded. @throws AppError TASK_CANVAS_INVALID */
export function planChildren(
  signature: SignatureDict,
  { state: { journalId, memberIds, memberResults }, step, route, keepMs, finished }: ChildOrder,
  context: PlanContext,
): { readonly plan: CanvasPlan; readonly children: Children } {
  const parts: string[] = []
  const createAnswer = (task: string, key: string, ms: number): SignatureDict =>
    nodeToDict(
      taskNode(task, { kwargs: { answer: key, keep_ms: ms }, options: { ...route, ignore_result: true } }),
    )
  const report = (key: string): SignatureDict => {
    parts.push(key)
    // The parent's failure can be retried for this long.
    return createAnswer(stepSucceededName, key, keepMs + keptMs.failed)
  }
  const withAnswers = (untracked: Node, member: number): Node => {
    const answer = (task: string): SignatureDict =>
      createAnswer(task, answerKeyOf(journalId, step, member), keepMs)
    const node = trackParts(untracked, digest(journalId, keys[member] ?? ''), {
      attempt: step.attempt,
      route,
      finished,
      report,
    })
    const collect = taskNode('celery.accumulate', { kwargs: { index: 0 }, options: route })
    const single = endsInGroup(node) ? pipe(node, collect) : node
    return linkError(link(single, answer(stepSucceededName)), answer(stepFailedName))
  }
  const given = cutChunks(nodeFromDict(signature))
  const isGroup = given.kind === 'group'
  const all = isGroup ? flatMembers(given) : []
  const keys = isGroup ? listMemberKeys(step.name, all) : [digest(step.name)]
  const members = all.map(withAnswers).filter((_, index) => !memberResults.has(keys[index]))
  const node = isGroup ? { ...given, members } : withAnswers(given, 0)
  const plan = planNode(node, {}, { ...context, newId: derivedIds(answerKeyOf(journalId, step, 0)) })
  if (plan.result === null) throw new TypeError('an empty chain has no result')
  const newIds = (plan.result[1] ?? [plan.result]).map(([[id]]) => id)
  const results = keys.map((key) => (memberResults.has(key) ? memberIds.get(key) : newIds.shift()) ?? '')
  // A child that is durable itself resumes the call that it names.
  const earlierIds = new Map(results.map((id, index) => [id, memberIds.get(keys[index])]))
  const steps = plan.steps.map((each) => {
    if (each.kind !== 'publish') return each
    const earlierId = earlierIds.get(each.call.id)
    if (earlierId === undefined) return each
    return { ...each, call: { ...each.call, headers: { ...each.call.headers, [retryOfHeader]: earlierId } } }
  })
  const others = new Set(listIds(plan.result))
  for (const id of results) others.delete(id)
  return {
    plan: { ...plan, steps },
    children: {
      results,
      others: [...others],
      isGroup,
      keys,
      ...(parts.length > 0 && { parts: [...parts, ...finished.keys()] }),
    },
  }
}

const cutChunks = (node: Node): Node =>
  node.kind === 'task' && node.task === 'celery.chunks'
    ? withOptions(chunksGroup(node.kwargs), node.options)
    : node

const listIds = ([[id, parent], members]: ResultTuple): readonly string[] => [
  ...(parent === null ? [] : listIds(parent)),
  ...(members === null ? [id] : members.flatMap(listIds)),
]

const answerSchema = z.object({
  answer: z.string().regex(/^answer:[\w-]{22}$/),
  keep_ms: z.int().positive(),
  exception: z
    .object({
      exc_type: z.string(),
      exc_message: z.string().or(z.array(z.any())),
      exc_module: z.string().nullable(),
    })
    .optional(),
  traceback: z.string().nullish(),
})

/** Makes the built-in task of this name, if it is one of the two answers. */
export function createAnswerTask(
  name: string,
  write: (write: JournalWrite) => Promise<void>,
): RegisteredTask | null {
  if (!isStepAnswer(name)) return null
  const run: RegisteredTask['run'] = ([value = null], kwargs, { request }) => {
    const { answer: key, keep_ms: keepMs, exception, traceback = null } = answerSchema.parse(kwargs)
    const answer: Answer =
      name === stepSucceededName
        ? { text: encodeJson(value, { nonFinite: 'write' }) }
        : exception === undefined
          ? { failedId: z.string().parse(value) }
          : { failure: { exception, traceback } }
    const text = encodeJson({ ...answer, isPrivate: request.argsrepr === '(...)' }, { nonFinite: 'write' })
    return write({ key, action: 'put', entries: [{ name: 'outcome', value: text }], keepMs })
  }
  return { name, run, options: { isolation: 'inline', ignoreResult: true, sensitive: true, history: false } }
}
