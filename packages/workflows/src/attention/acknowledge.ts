import type { AttentionItem } from '@celeriac/contracts'
import { AppError, builtInPoolNames, defaultTeam, hideStoredSecrets } from '@celeriac/core'
import { isoOf } from '@celeriac/runtime'
import { requireOwner, type GuardDeps } from '../teams/admit-writes.ts'
import { identifyOwned, rewindEntry, undatedKinds, type Entry } from './occurrences.ts'
import { dayMs, readEntries, type AttentionDeps } from './read-attention.ts'
import { requireStore } from './sources.ts'

interface Deps extends AttentionDeps, GuardDeps {
  /** Throws AUTH_FORBIDDEN for the calls of another team. */
  readonly admitCalls?: (ids: readonly string[]) => Promise<void>
}

interface AcknowledgeRequest {
  readonly id: string
  readonly days: number
  readonly by: string
  readonly note: string | null
}

/** No list looks further back. */
const maxDays = 90

function daysAcknowledged(kind: AttentionItem['kind']): number {
  // A stored version does not change, so it is listed only once.
  if (kind === 'changed_source') return 100 * 365
  return Object.values(undatedKinds).flat().includes(kind) ? 1 : maxDays
}

/** Takes an item off the list, or replaces its note. Throws NOT_FOUND_ATTENTION_ITEM and AUTH_FORBIDDEN. */
export async function acknowledgeItem(
  { id, days, by, note: typed }: AcknowledgeRequest,
  deps: Deps,
): Promise<AttentionItem> {
  const { item, occurrences } = await findOwnEntry(id, days, deps)
  const { kind } = item
  // Viewers and the audit log get the note, which may quote a connection URL.
  const note = hideStoredSecrets(typed)
  const at = deps.clock.now()
  const lastsMs = daysAcknowledged(kind) * dayMs
  const keys = occurrences.map(({ key }) => key)
  await requireStore(deps).putAcknowledgement({ id, kind, by, note, at, lastsMs, keys })
  return { ...item, acknowledgement: { by, at: isoOf(at), note } }
}

/** Puts an item back on the list. Throws as `acknowledgeItem` does. */
export async function undoAcknowledgement(id: string, deps: Deps): Promise<AttentionItem> {
  const { item } = await findOwnEntry(id, maxDays, deps)
  await requireStore(deps).deleteAcknowledgement(id)
  return { ...item, acknowledgement: undefined }
}

async function findOwnEntry(id: string, days: number, deps: Deps): Promise<Entry> {
  const findings = await readEntries(days, deps)
  const [entry] = findings.flatMap(({ entries }) => entries.flatMap((each) => rewindEntry(each, id) ?? []))
  if (entry !== undefined) {
    await requireEntryOwner(entry, deps)
    return entry
  }
  const unread = findings.flatMap(({ source, unknown }) => (unknown === undefined ? [] : source))
  const reason =
    unread.length > 0
      ? `the ${unread.join(', ')} could not be checked`
      : 'some of its failures may have been fixed, acknowledged or displaced by newer ones'
  throw new AppError(
    'NOT_FOUND_ATTENTION_ITEM',
    `the item was not found: ${reason}; look at the list again`,
    { details: { id } },
  )
}

async function requireEntryOwner({ item, occurrences }: Entry, deps: Deps): Promise<void> {
  const { teamGuard, admitCalls } = deps
  if (!teamGuard?.isOn) return
  if (item.kind === 'failed_tasks' && admitCalls) return admitCalls(occurrences.flatMap(({ id }) => id ?? []))
  const owned = identifyOwned(item)
  if (owned !== undefined && !(owned.kind === 'pool' && builtInPoolNames.includes(owned.name)))
    return requireOwner([owned], deps)
  if (!teamGuard.isAdminOf(defaultTeam))
    throw new AppError(
      'AUTH_FORBIDDEN',
      'this item may concern any team, so this needs an admin of the installation',
    )
}
