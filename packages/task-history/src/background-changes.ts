/** Carries a bulk retry or revocation through all its pages, and stores its report after each. */
import type { RevokeTaskCallsBody, TaskCallChangesView, TaskChangeView } from '@celeriac/contracts'
import { isAppError } from '@celeriac/core'
import { isoOf } from '@celeriac/runtime'
import { requireHistory, type CallDeps } from './call-selection.ts'

type Report = Omit<TaskChangeView, 'id' | 'may_stop'>
type Selection = Pick<RevokeTaskCallsBody, 'filter' | 'cursor'>

export interface BackgroundChange {
  readonly action: Report['action']
  readonly owner: string
  readonly startedBy: string
  readonly filter: Selection['filter']
  /** The page that the request itself has handled. */
  readonly first: TaskCallChangesView
  readonly changePage: (selection: Selection) => Promise<TaskCallChangesView>
}

const namedCalls = 20
const listedChanges = 20
/** A page takes seconds, so a change that has been silent for this long has lost its scheduler. */
const staleAfterMs = 120_000

function addPage(report: Report, { items, next_cursor: cursor }: TaskCallChangesView): void {
  for (const item of items) {
    const group = report.groups.find(({ calls }) => calls[0]?.reason === item.reason)
    if (group === undefined) report.groups.push({ count: 1, calls: [item] })
    else if (++group.count <= namedCalls) group.calls.push(item)
  }
  if (cursor === null) report.state = 'finished'
}

/** Returns the id of the change once it is listed. */
export async function continueInBackground(change: BackgroundChange, deps: CallDeps): Promise<string> {
  const { action, owner, first } = change
  const id = deps.newId()
  const report: Report = {
    action,
    state: 'running',
    started_at: isoOf(deps.clock.now()),
    started_by: change.startedBy,
    error: null,
    groups: [],
  }
  const save = (): Promise<boolean> => requireHistory(deps).saveCallChange({ id, owner, report })
  const warn = (error: unknown): void =>
    deps.logger.warn({ err: error, change_id: id }, 'bulk change of calls interrupted')
  // Without a fixed end, a retry that fails would be selected again.
  const filter = { ...change.filter, until: first.until ?? undefined }
  const finish = async (): Promise<void> => {
    try {
      for (let page = first; page.next_cursor !== null && report.state === 'running';) {
        page = await change.changePage({ filter, cursor: page.next_cursor })
        addPage(report, page)
        if (page.next_cursor !== null && (await save())) report.state = 'stopped'
      }
    } catch (error) {
      warn(error)
      report.state = 'interrupted'
      report.error = isAppError(error) ? error.message : null
    }
    await save()
  }
  addPage(report, first)
  await save()
  if (report.state === 'running') finish().catch(warn)
  return id
}

/** `reader` is the owner whose changes may be stopped, or null for an admin. */
export async function listCallChanges(reader: string | null, deps: CallDeps): Promise<TaskChangeView[]> {
  const changes: TaskChangeView[] = []
  for (const { id, owner, idleMs, report } of await requireHistory(deps).listCallChanges(listedChanges)) {
    const change = { ...(report as Report), id, may_stop: reader === null || reader === owner }
    if (change.state === 'running' && idleMs > staleAfterMs) change.state = 'interrupted'
    changes.push(change)
  }
  return changes.toSorted((a, b) => b.started_at.localeCompare(a.started_at))
}
