/**
 * Counts the scores and inputs that each version serves, in the bins of its reference. Answered predictions of every
 * protocol count towards the version that answered; shadows do not. `DriftSaver` shares the counts through the database.
 *
 * A version has one list of counters: the bins of its scores, then those of an `InputCounter`.
 */
import type { CheckedRow, Prediction } from '@celeriac/contracts'
import type { Clock, DriftCounts, Instant, ModelVersionRecord } from '@celeriac/core'
import { randomUUID } from 'node:crypto'
import { rememberKeys } from '../version-keys.ts'
import { measureInputDrift, type InputDrift } from './input-drift.ts'
import { InputCounter, type InputHistogram } from './input-histograms.ts'
import { leastScoresPerBin, psi, verdictOf, type DriftVerdict } from './psi.ts'
import { findScoreBin, scoreReferenceOf, type ScoreReference } from './score-reference.ts'
import { ScoreWindow, sumCounts, windowMs } from './score-window.ts'

export interface Drift {
  /** Null: there is nothing to compare the scores with. */
  readonly reference: ScoreReference | null
  /** Scores of the window, by bin; empty without a reference. */
  readonly counts: readonly number[]
  /** Sum of the counts. */
  readonly scores: number
  /** Fewer scores than this say nothing. */
  readonly leastScores: number
  /** Null: too little is known. */
  readonly psi: number | null
  readonly verdict: DriftVerdict | 'unknown'
  /** Why nothing is known: no histogram at deployment, too few scores, more versions served than are watched. */
  readonly reason: 'no_reference' | 'too_few_scores' | 'not_watched' | null
  readonly inputs: readonly InputDrift[]
}

/** The rows of a request. A large request brings `inputCounts` from the thread that read it, and no rows. */
export interface ServedInputs {
  readonly rows: readonly CheckedRow[]
  readonly inputCounts?: Float64Array
}

/** A version that this scheduler has served recently. */
export interface WatchedVersion {
  readonly name: string
  readonly version: number
  readonly reference: ScoreReference | null
  readonly histograms: readonly InputHistogram[]
  /** Scores by bin since the version has been watched. */
  readonly totals: Float64Array
  /** Identifies `window` in the database. */
  readonly writer: string
  readonly window: ScoreWindow
  /** The sum of all other writers' counts, as last loaded. */
  elsewhere: readonly number[]
}

interface Watched extends WatchedVersion {
  readonly counter: InputCounter
  usedAt: Instant
}

/** Each is some forty series in Prometheus. */
const mostVersions = 100
/** One that was served more recently than this is not given up for another: they would take turns. */
const settledMs = 600_000

export class ScoreWatch {
  readonly #clock: Pick<Clock, 'now'>
  readonly #watched = new Map<string, Watched>()
  /** Versions without a reference, or without room, are not looked at again for each prediction. */
  readonly #left = new Map<string, Instant>()

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock
  }

  /** Counts a request that was answered. */
  observe(
    model: ModelVersionRecord,
    predictions: readonly Prediction[],
    histograms?: readonly InputHistogram[],
    inputs?: ServedInputs,
  ): void {
    const key = keyOf(model)
    const now = this.#clock.now()
    const watched = this.#watched.get(key) ?? this.#begin(key, model, histograms ?? [], now)
    if (watched === null) return
    watched.usedAt = now
    const { reference, totals, counter } = watched
    const counts = watched.window.countersAt(now)
    if (reference !== null)
      for (const prediction of predictions) {
        const bin = findScoreBin(reference, prediction)
        if (bin === null) continue
        totals[bin] = (totals[bin] ?? 0) + 1
        counts[bin] = (counts[bin] ?? 0) + 1
      }
    if (inputs === undefined) return
    counter.add(inputs.rows, counts, totals.length)
    inputs.inputCounts?.forEach(
      (count, at) => (counts[totals.length + at] = (counts[totals.length + at] ?? 0) + count),
    )
  }

  /** Null if this scheduler has no counts of the version in memory. */
  writerOf(model: ModelVersionRecord): string | null {
    return this.#watched.get(keyOf(model))?.writer ?? null
  }

  /** The drift of the counts in memory plus `saved`, which must leave out those of {@link writerOf}. */
  of(
    model: ModelVersionRecord,
    histograms: readonly InputHistogram[] = [],
    saved: readonly DriftCounts[] = [],
  ): Drift {
    const key = keyOf(model)
    const entries = [{ counts: this.#watched.get(key)?.window.counts(this.#clock.now()) ?? [] }, ...saved]
    const width = Math.max(...entries.map(({ counts }) => counts.length))
    const drift = measureDrift(scoreReferenceOf(model.deployment), histograms, sumCounts(width, entries))
    return drift.reason === 'too_few_scores' && this.#left.has(key)
      ? { ...drift, reason: 'not_watched' }
      : drift
  }

  /** Those served in the last 24 hours; older ones are forgotten now. */
  versions(): readonly WatchedVersion[] {
    const now = this.#clock.now()
    for (const [key, { usedAt }] of this.#watched) if (now - usedAt > windowMs) this.#watched.delete(key)
    return [...this.#watched.values()]
  }

  /** The watched versions with their drift, including the other writers' counts as last loaded. */
  all(): readonly (WatchedVersion & { readonly drift: Drift })[] {
    return this.versions().map((watched) => ({
      ...watched,
      drift: measureWatched(watched, this.#clock.now()),
    }))
  }

  #begin(
    key: string,
    { name, version, deployment }: ModelVersionRecord,
    histograms: readonly InputHistogram[],
    now: Instant,
  ): Watched | null {
    const leftAt = this.#left.get(key)
    if (leftAt !== undefined && now - leftAt < settledMs) return null
    const reference = scoreReferenceOf(deployment)
    if ((reference === null && histograms.length === 0) || !this.#makeRoom(now)) {
      if (this.#left.size >= 10 * mostVersions) this.#left.clear()
      this.#left.set(key, now)
      return null
    }
    const totals = new Float64Array(reference?.shares.length ?? 0)
    const counter = new InputCounter(histograms)
    const window = new ScoreWindow(totals.length + counter.width)
    const writer = randomUUID()
    const watched = {
      name,
      version,
      reference,
      histograms,
      totals,
      counter,
      window,
      writer,
      elsewhere: [],
      usedAt: now,
    }
    this.#left.delete(key)
    this.#watched.set(key, watched)
    return watched
  }

  /** Whether one more can be watched: the one that was idle longest is given up, if it was idle long enough. */
  #makeRoom(now: Instant): boolean {
    if (this.#watched.size < mostVersions) return true
    const [idlest] = [...this.#watched].toSorted(([, one], [, other]) => one.usedAt - other.usedAt)
    if (idlest === undefined || now - idlest[1].usedAt < settledMs) return false
    return this.#watched.delete(idlest[0])
  }
}

/** The drift of this scheduler's counts and the other writers' as last loaded. */
export function measureWatched(
  { reference, histograms, window, elsewhere }: WatchedVersion,
  now: Instant,
): Drift {
  const counts = sumCounts(window.width, [{ counts: window.counts(now) }, { counts: elsewhere }])
  return measureDrift(reference, histograms, counts)
}

function measureDrift(
  reference: ScoreReference | null,
  histograms: readonly InputHistogram[],
  counters: readonly number[],
): Drift {
  const counts = reference?.shares.map((_, bin) => counters[bin] ?? 0) ?? []
  const scores = counts.reduce((sum, count) => sum + count, 0)
  const leastScores = counts.length * leastScoresPerBin
  const inputs = measureInputDrift(histograms, counters.slice(counts.length))
  const known = { reference, counts, scores, leastScores, inputs }
  if (reference === null || scores < leastScores)
    return {
      ...known,
      psi: null,
      verdict: 'unknown',
      reason: reference === null ? 'no_reference' : 'too_few_scores',
    }
  const index = psi(
    reference.shares,
    counts.map((count) => count / scores),
  )
  return { ...known, psi: index, verdict: verdictOf(index), reason: null }
}

const keyOf = rememberKeys(({ name, version }) => `${name}\n${version}`)
