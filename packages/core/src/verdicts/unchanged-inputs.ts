/** Tells a feed that has stopped from a lookup table, by how often each has changed so far. */

export interface SourceContent {
  readonly fingerprint: string
  /** A file is expected to be replaced, whereas a query may well give a constant. */
  readonly isFile: boolean
  /** Present for a data set, whose fingerprint is exact. */
  readonly dataset?: string
}

export interface ChangeHistory {
  readonly fingerprint: string
  /** The number of runs that have read this content. */
  readonly reads: number
  /** The same number for each earlier content, oldest first. */
  readonly earlierReads: readonly number[]
}

interface Input {
  readonly source: SourceContent
  readonly rows: number
  readonly changes: ChangeHistory
}

const keptChanges = 28
const changesOfFeed = 3
const mostReports = 3

export function recordRead(
  history: ChangeHistory | undefined,
  { fingerprint }: SourceContent,
): ChangeHistory {
  if (history?.fingerprint === fingerprint) return { ...history, reads: history.reads + 1 }
  const earlierReads = history ? [...history.earlierReads, history.reads].slice(-keptChanges) : []
  return { fingerprint, reads: 1, earlierReads }
}

/** The longest pauses are ignored, so that a missed delivery does not excuse the next one. Weekends are frequent enough to count. */
function isOverdue({ reads, earlierReads }: ChangeHistory): boolean {
  const ignored = Math.max(1, Math.floor(earlierReads.length / 8))
  const limit = 2 * (earlierReads.toSorted((a, b) => b - a)[ignored] ?? 1)
  return reads >= limit && reads < limit + mostReports
}

/** If a run has read nothing new at all, its main input counts as a feed: the one that changed most often, or the largest. */
export function findUnchangedInputs<T extends Input>(inputs: readonly T[], hasOtherSources: boolean): T[] {
  const countChanges = ({ changes }: Input): number => changes.earlierReads.length
  const isAllOld = !hasOtherSources && inputs.every(({ changes }) => changes.reads > 1)
  const [main] = inputs.toSorted((a, b) => countChanges(b) - countChanges(a) || b.rows - a.rows)
  const isFeed = (input: T): boolean =>
    countChanges(input) >= changesOfFeed || (isAllOld && input === main && input.source.isFile)
  return inputs.filter((input) => input.rows > 0 && isFeed(input) && isOverdue(input.changes))
}

export function describeUnchanged({ source: { dataset }, changes: { reads } }: Input): string {
  const earlier = reads === 2 ? 'the previous run' : `the previous ${reads - 1} runs`
  return dataset === undefined
    ? `the input has the same size, first rows and statistics as in ${earlier}. Check that new data has arrived`
    : `data set ${JSON.stringify(dataset)} is the same as in ${earlier}. Check that its new file has arrived`
}
