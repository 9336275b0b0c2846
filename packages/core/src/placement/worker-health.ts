/**
 * The rules for bad hosts. As in Spark, a failure counts against a worker only once the same task has succeeded on
 * another, so code that fails everywhere blames nobody.
 */
import type { Site } from '../runs/run.ts'

/** The recent past of a worker that has failed something. */
export interface WorkerRecord {
  /** Its latest outcomes, oldest first. */
  readonly outcomes: readonly ('failed' | 'succeeded')[]
  /** The number of operators that it failed and a healthier worker then completed. */
  readonly strikes: number
}

const keptOutcomes = 20
const strikesToSetAside = 3
const termMs = { first: 120_000, longest: 1_920_000 }
/** A retry waits this long for a busy worker before it accepts one on which it has failed. */
export const retryPatienceMs = 600_000

const countFailures = (record: WorkerRecord | undefined): number =>
  record?.outcomes.filter((outcome) => outcome === 'failed').length ?? 0

/** Returns undefined for a worker without recent failures, which also clears its strikes. */
export function recordOutcome(
  record: WorkerRecord | undefined,
  outcome: WorkerRecord['outcomes'][number],
): WorkerRecord | undefined {
  const outcomes = [...(record?.outcomes ?? []), outcome].slice(-keptOutcomes)
  return outcomes.includes('failed') ? { outcomes, strikes: record?.strikes ?? 0 } : undefined
}

/** A witness that fails about as often proves nothing: the code is flaky, or a service that both need was down. */
export const recordStrike = (record: WorkerRecord, witness: WorkerRecord | undefined): WorkerRecord =>
  countFailures(record) > 2 * countFailures(witness) ? { ...record, strikes: record.strikes + 1 } : record

/** A worker is on trial from the end of its term until its first success, and needs no new strikes then. */
export function shouldSetAside(record: WorkerRecord, isOnTrial: boolean): boolean {
  const failures = countFailures(record)
  const isFailing = failures >= strikesToSetAside && 3 * failures >= record.outcomes.length
  // mutation point: blamed-without-witness (isFailing)
  return isFailing && (isOnTrial || record.strikes >= strikesToSetAside)
}

export const setAsideTermMs = (earlierTerms: number): number =>
  Math.min(termMs.longest, termMs.first * 2 ** earlierTerms)

/** An attempt goes to the first of these groups of workers in which one fits it. */
export const workerRanks = ['preferred', 'same_host', 'failed_it', 'on_trial', 'set_aside'] as const
export type WorkerRank = (typeof workerRanks)[number]

type Place = Pick<Site, 'worker' | 'host'>

export function rankWorker(
  { worker, host }: Place,
  standing: 'sound' | 'on_trial' | 'set_aside',
  attempt: { readonly failedAt: readonly Place[]; readonly waitedMs: number },
): WorkerRank {
  const { failedAt, waitedMs } = attempt
  // A trial uses only first attempts, because they have all their retries left.
  if (failedAt.length === 0) return standing === 'set_aside' ? standing : 'preferred'
  if (standing !== 'sound') return standing
  if (waitedMs >= retryPatienceMs || failedAt.some((place) => place.worker === worker)) return 'failed_it'
  return failedAt.some((place) => place.host === host) ? 'same_host' : 'preferred'
}
