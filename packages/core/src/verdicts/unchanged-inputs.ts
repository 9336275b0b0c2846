/** Tells a feed that has stopped from a lookup table, by how often each has changed so far. */
import type { Instant } from '../encoding/json.ts'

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
  /** How many of the reads came when new content was overdue. */
  readonly overdueReads: number
  /** When the input was first read, in hours since 1970. */
  readonly firstHour: number
  /** The hours in which a run found new content, in the two weeks up to the last of them. */
  readonly changeHours: readonly number[]
}

interface Input {
  readonly source: SourceContent
  readonly rows: number
  readonly changes: ChangeHistory
}

const keptChanges = 28
const changesOfFeed = 3
const mostReports = 3
const weekHours = 168
const longestRestHours = 96
/** This ends before the second run of a daily schedule. */
const trialHours = 20
/** Deliveries vary a little, and clocks change. */
const slackHours = 2

export function recordRead(
  history: ChangeHistory | undefined,
  { fingerprint }: SourceContent,
  at: Instant,
): ChangeHistory {
  const hour = Math.floor(at / 3_600_000)
  const fresh = { fingerprint, reads: 1, overdueReads: 0 }
  if (history === undefined) return { ...fresh, earlierReads: [], firstHour: hour, changeHours: [] }
  const { reads, earlierReads, overdueReads, changeHours } = history
  if (history.fingerprint !== fingerprint)
    return {
      ...history,
      ...fresh,
      earlierReads: [...earlierReads, reads].slice(-keptChanges),
      changeHours: [...changeHours.filter((each) => each < hour && each > hour - 2 * weekHours), hour],
    }
  const isOverdue =
    overdueReads > 0 || (reads + 1 >= 2 * countUsualReads(history) && !isResting(history, hour))
  return { ...history, reads: reads + 1, overdueReads: overdueReads + Number(isOverdue) }
}

/** The longest pauses are ignored, so that a missed delivery does not excuse the next one. */
function countUsualReads({ earlierReads }: ChangeHistory): number {
  const ignored = Math.max(1, Math.floor(earlierReads.length / 8))
  return earlierReads.toSorted((a, b) => b - a)[ignored] ?? 1
}

/**
 * A short pause counts as a night or a weekend, unless the same time of the last two weeks brought new content.
 * Somebody who tries out a new schedule gets the verdict at once.
 */
function isResting({ reads, firstHour, changeHours }: ChangeHistory, hour: number): boolean {
  const since = changeHours.at(-1) ?? firstHour
  if (hour - firstHour < trialHours || hour - since > longestRestHours) return false
  const canWaitForNextRun = (hour - since) / reads <= slackHours
  const until = canWaitForNextRun ? hour - slackHours : hour
  const isMissed = (expected: number): boolean => expected > since + slackHours && expected <= until
  return !changeHours.some((each) => isMissed(each + weekHours) || isMissed(each + 2 * weekHours))
}

const isReported = ({ overdueReads }: ChangeHistory): boolean =>
  overdueReads > 0 && overdueReads <= mostReports

/** If a run has read nothing new at all, its main input counts as a feed: the one that changed most often, or the largest. */
export function findUnchangedInputs<T extends Input>(inputs: readonly T[], hasOtherSources: boolean): T[] {
  const countChanges = ({ changes }: Input): number => changes.earlierReads.length
  const isAllOld = !hasOtherSources && inputs.every(({ changes }) => changes.reads > 1)
  const [main] = inputs.toSorted((a, b) => countChanges(b) - countChanges(a) || b.rows - a.rows)
  const isFeed = (input: T): boolean =>
    countChanges(input) >= changesOfFeed || (isAllOld && input === main && input.source.isFile)
  return inputs.filter((input) => input.rows > 0 && isFeed(input) && isReported(input.changes))
}

export function describeUnchanged({ source: { dataset }, changes: { reads } }: Input): string {
  const earlier = reads === 2 ? 'the previous run' : `the previous ${reads - 1} runs`
  return dataset === undefined
    ? `the input has the same size, first rows and statistics as in ${earlier}. Check that new data has arrived`
    : `data set ${JSON.stringify(dataset)} is the same as in ${earlier}. Check that its new file has arrived`
}
