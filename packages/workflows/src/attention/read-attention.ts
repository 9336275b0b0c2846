import type { AttentionItem, AttentionSource, AttentionView } from '@celeriac/contracts'
import {
  isAppError,
  type Acknowledgement,
  type Clock,
  type FailureWindow,
  type HiddenTeams,
  type Instant,
} from '@celeriac/core'
import { isoOf, within, type Logger } from '@celeriac/runtime'
import { identifyOwned, splitEntry, toEntry, undatedKinds, type Entry } from './occurrences.ts'
import { maxItemsPerSource, sources, type Finding, type SourceDeps } from './sources.ts'

export interface AttentionDeps extends SourceDeps, HiddenTeams {
  readonly clock: Clock
  readonly logger: Pick<Logger, 'error'>
}

/** The latest failures that are read of each kind. */
const maxFailures = 2_000
const sourceLimitMs = 5_000
export const dayMs = 86_400_000

interface SourceEntries extends Omit<Finding, 'items'> {
  readonly source: AttentionSource
  readonly entries: readonly Entry[]
}

/** Lists what needs a person, by cause. A source that fails or hangs is reported as unknown, and hides no other. */
export async function readAttention(
  days: number,
  deps: AttentionDeps,
  withAcknowledged = false,
): Promise<AttentionView> {
  const at = isoOf(deps.clock.now())
  const findings = await hidePrivate(await readEntries(days, deps), deps)
  const list = (isAcknowledged: boolean): AttentionItem[] =>
    findings.flatMap((finding) => selectItems(finding, isAcknowledged).slice(0, maxItemsPerSource))
  return {
    items: [...list(false), ...(withAcknowledged ? list(true) : [])],
    unknown: findings.flatMap(({ source, unknown: message }) => (message ? [{ source, message }] : [])),
    cut: findings
      .filter((finding) => finding.isCut || selectItems(finding, false).length > maxItemsPerSource)
      .map(({ source }) => source),
    at,
  }
}

/** The items must go before the list is cut. */
async function hidePrivate(
  findings: SourceEntries[],
  { store, hiddenTeams }: AttentionDeps,
): Promise<SourceEntries[]> {
  if (hiddenTeams === undefined) return findings
  const subjects = findings.flatMap(({ entries }) => entries).flatMap(({ item }) => identifyOwned(item) ?? [])
  const owners = (await store.findOwners(subjects)).filter(({ team }) => hiddenTeams.includes(team))
  const hidden = new Set(owners.map(({ kind, name }) => `${kind} ${name}`))
  const isShown = ({ item }: Entry): boolean => {
    const { kind, name } = identifyOwned(item) ?? {}
    return !hidden.has(`${kind} ${name}`) && !hiddenTeams.includes(item.team ?? '')
  }
  return findings.map((finding) => ({ ...finding, entries: finding.entries.filter(isShown) }))
}

const selectItems = ({ entries }: SourceEntries, isAcknowledged: boolean): AttentionItem[] =>
  entries.flatMap(({ item }) => ((item.acknowledgement !== undefined) === isAcknowledged ? item : []))

export function readEntries(days: number, deps: AttentionDeps): Promise<SourceEntries[]> {
  const now = deps.clock.now()
  const window = { since: now - days * dayMs, limit: maxFailures }
  return Promise.all(
    (Object.keys(sources) as AttentionSource[]).map(async (source) => {
      const { items, ...rest } = await readSource(source, window, deps)
      const found = { ...rest, source, entries: items.map(toEntry) }
      const made = await within(sourceLimitMs, loadAcknowledgements(found, now, deps), deps.clock)
      const byKey = new Map(made?.flatMap((each) => each.keys.map((key) => [key, each] as const)))
      return { ...found, entries: found.entries.flatMap((entry) => splitEntry(entry, byKey)) }
    }),
  )
}

/** Also ends the acknowledgements of conditions that are over. Without the database, every item counts as open. */
async function loadAcknowledgements(
  { source, entries, unknown }: SourceEntries,
  readAt: Instant,
  { attentionStore: store, logger }: AttentionDeps,
): Promise<readonly Acknowledgement[]> {
  if (store === undefined) return []
  const keys = entries.flatMap(({ occurrences }) => occurrences.map(({ key }) => key))
  const undated = undatedKinds[source]
  try {
    if (undated && unknown === undefined) await store.deleteResolvedAcknowledgements(undated, keys, readAt)
    return keys.length === 0 ? [] : await store.findAcknowledgements(keys)
  } catch (err) {
    if (!isAppError(err) || !err.retryable)
      logger.error({ err, source }, 'acknowledgements could not be read')
    return []
  }
}

async function readSource(
  source: AttentionSource,
  window: FailureWindow,
  deps: AttentionDeps,
): Promise<Finding> {
  try {
    const finding = await within(sourceLimitMs, sources[source](deps, window), deps.clock)
    return finding ?? { items: [], unknown: `no answer within ${sourceLimitMs / 1_000} s` }
  } catch (err) {
    if (isAppError(err) && err.retryable) return { items: [], unknown: err.message }
    deps.logger.error({ err, source }, 'a source of the attention list failed')
    return { items: [], unknown: "an internal error; see the scheduler's log" }
  }
}
