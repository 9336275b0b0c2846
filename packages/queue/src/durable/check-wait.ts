import {
  decodeJson,
  encodeJson,
  exceptionOf,
  readyStates,
  ResultTimeoutError,
  TaskError,
} from '@celeriac/celery'
import { isSharedBackend } from '../result/revocation-records.ts'
import { Abandoned } from '../worker/delivery/patience.ts'
import { failureOf } from '../worker/plain/handler-outcome.ts'
import { answerKeyOf, type Answer } from './children.ts'
import type { DurableDeps } from './durable-deps.ts'
import { findArchived } from './event-archive.ts'
import { eventKeyOf, readEvent } from './events.ts'
import { never, type JournalState, type Children, type StepState } from './journal-records.ts'
import type { StepOutcome } from './step-protocol.ts'

export interface Pending {
  readonly watches: readonly string[]
  /** The journals to watch change at this time. */
  readonly reviewAt?: number
}

export type WaitCheck =
  /** Waits that are found over together are recorded in the order of `at`, so a late worker picks the right winner. */
  { readonly outcome: StepOutcome; readonly at: number } | Pending

type TimedAnswer = Answer & { readonly at: number }

/** Finds out whether a sleep, an event or a child is over. `now` was read from the store before this. */
export async function checkWait(
  step: StepState,
  state: JournalState,
  now: number,
  deps: DurableDeps,
): Promise<WaitCheck> {
  const { kind, name, children, dueAt = never } = step
  if (children !== undefined) return checkChildren(step, children, state, now, deps)
  const [event, archived] =
    kind === 'waitFor'
      ? await deps.insist(() =>
          Promise.all([
            deps.journal.read(eventKeyOf(name)).then((contents) => readEvent(name, contents)),
            findArchived(deps.journal, name, state.startedAt),
          ]),
        )
      : []
  // Only a retried wait passes over a refused value. The schema of another call may accept it.
  const correction = step.attempt > 0 ? event?.correction : undefined
  if (archived && archived.at <= dueAt && !(archived.isRefused && (step.attempt > 0 || event)))
    return { outcome: { text: archived.text }, at: archived.at }
  if (event && !correction && event.at <= dueAt) return { outcome: { text: event.text }, at: event.at }
  if (dueAt <= now) return { outcome: {}, at: dueAt }
  return correction ?? { watches: kind === 'waitFor' ? [eventKeyOf(name)] : [] }
}

async function checkChildren(
  step: StepState,
  children: Children,
  { journalId, memberResults }: JournalState,
  now: number,
  deps: DurableDeps,
): Promise<WaitCheck> {
  const { dueAt = never } = step
  const { keys = [] } = children
  const answers = await Promise.all(
    children.results.map(async (_, index): Promise<TimedAnswer | null> => {
      const kept = memberResults.get(keys[index])
      return kept === undefined ? readAnswer(answerKeyOf(journalId, step, index), deps) : { ...kept, at: 0 }
    }),
  )
  // Members tend to end in their order, so watching the last one wakes the parent only a few times.
  if (answers.includes(null) && now < dueAt)
    return { watches: [answerKeyOf(journalId, step, answers.lastIndexOf(null))] }
  const found = await Promise.all(
    children.results.map(async (id, index): Promise<Answer | null> => {
      const answer = answers[index] ?? null
      if (answer === null) return readResult(id, deps)
      if (answer.failedId === undefined) return answer
      const stored = await readResult(answer.failedId, deps)
      const message = `the task ${answer.failedId} of the step "${step.label}" failed; its worker's log has the error`
      return stored?.failure === undefined ? { failure: failureOf(new TaskError([message])) } : stored
    }),
  )
  const at = answers.reduce((latest, answer) => Math.max(latest, answer?.at ?? dueAt), 0)
  const isPrivate = found.some((answer) => answer?.isPrivate === true)
  let failure = found.find((answer) => answer?.failure !== undefined)?.failure
  if (found.includes(null)) {
    await deps.revoke([...children.results.filter((_, index) => found[index] === null), ...children.others])
    const message = `the step "${step.label}" got no answer in time; check its task's workers, or raise its timeout`
    failure ??= failureOf(new ResultTimeoutError(message))
  }
  if (failure !== undefined) {
    const members: Record<string, StepOutcome> = {}
    for (const [index, key] of keys.entries()) {
      const { text } = found[index] ?? {}
      if (text !== undefined && !memberResults.has(key)) members[key] = { text, isPrivate }
    }
    return { outcome: { failure, isPrivate, members }, at }
  }
  const texts = found.map((answer) => answer?.text).join(',')
  return { outcome: { text: children.isGroup ? `[${texts}]` : texts, isPrivate }, at }
}

export async function readAnswer(key: string, deps: DurableDeps): Promise<TimedAnswer | null> {
  const [entry] = (await deps.insist(() => deps.journal.read(key))).entries
  return entry === undefined ? null : { ...(decodeJson(entry.value) as Answer), at: entry.at }
}

/** A result that cannot be read, such as a pickled one, counts as missing. */
async function readResult(id: string, { app, writer }: DurableDeps): Promise<StepOutcome | null> {
  try {
    const meta = isSharedBackend(app.backend) ? (await writer.find([id])).get(id) : undefined
    if (meta === undefined || !readyStates.has(meta.status)) return null
    const isPrivate = meta.sensitive === true
    return meta.status === 'SUCCESS'
      ? { text: encodeJson(meta.result, { nonFinite: 'write' }), isPrivate }
      : { failure: { exception: exceptionOf(meta), traceback: meta.traceback }, isPrivate }
  } catch (error) {
    if (error instanceof Abandoned) throw error
    return null
  }
}
