import type { AppJournal } from '../journal/app-journal.ts'
import { JournalState, journalPrefixOf, never, type CallEnd, type StepState } from './journal-records.ts'
import { readLatestJournal } from './latest-journal.ts'
import type { StepKind } from './step-protocol.ts'

/** All texts are masked. Times are epoch milliseconds. @internal */
export interface StepDescription {
  readonly name: string
  readonly kind: StepKind
  /** A wait is `abandoned` if its call has ended without it. */
  readonly state: 'waiting' | 'succeeded' | 'failed' | 'timed_out' | 'abandoned'
  /** When it got this state. */
  readonly at: number
  /** The end of a sleep, or the timeout. */
  readonly dueAt: number | null
  /** The value or the error. */
  readonly outcome: string | null
  readonly childIds: readonly string[]
}

/** @internal */
export interface DurableCallDescription {
  readonly task: string
  /** An `active` call is running, or in its queue. */
  readonly state: 'active' | 'waiting' | CallEnd
  /** A `ctx.step` appears when it has ended. */
  readonly steps: readonly StepDescription[]
}

/**
 * Describes the latest durable call with this id, or gives null if it has no journal. The worker has masked the texts, so
 * this needs no declaration of the task.
 * @internal
 */
export async function describeDurableCall(
  journal: AppJournal,
  callId: string,
): Promise<DurableCallDescription | null> {
  if (!journal.isAvailable) return null
  const latest = await readLatestJournal(journal, journalPrefixOf(callId))
  if (latest === undefined || latest.entries.length === 0) return null
  const { task, end, steps } = new JournalState(latest.entries)
  return {
    task,
    state: end ?? (latest.isWaiting ? 'waiting' : 'active'),
    steps: describeSteps({ steps, end }),
  }
}

export const describeSteps = ({ steps, end }: Pick<JournalState, 'steps' | 'end'>): StepDescription[] =>
  [...steps.values()].map((step) => ({
    name: step.label,
    kind: step.kind,
    state: stateOf(step, end !== null),
    at: step.at,
    dueAt: step.dueAt === never ? null : (step.dueAt ?? null),
    outcome: step.shown ?? null,
    childIds: step.children?.results ?? [],
  }))

function stateOf({ kind, outcome }: StepState, hasCallEnded: boolean): StepDescription['state'] {
  if (outcome === undefined) return hasCallEnded ? 'abandoned' : 'waiting'
  if (outcome.failure !== undefined) return 'failed'
  return kind === 'waitFor' && outcome.text === undefined ? 'timed_out' : 'succeeded'
}
