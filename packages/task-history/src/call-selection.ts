/** Finds the calls that a request for many means. */
import type { Topology } from '@celeriac/broker'
import {
  maxCallsPerChange,
  type RevokeTaskCallsBody,
  type TaskCallChangesView,
  type TaskCallFilter,
} from '@celeriac/contracts'
import {
  AppError,
  type Broker,
  type CallFilter,
  type CallState,
  type Clock,
  type Store,
  type TaskHistoryStore,
  type TaskResultStore,
} from '@celeriac/core'
import type { Fleet } from '@celeriac/fleet'
import { isoOf, type Logger } from '@celeriac/runtime'

export interface CallDeps {
  /** Null if the history is turned off. */
  readonly history: TaskHistoryStore | null
  readonly store: Pick<TaskResultStore, 'findTaskResults'> & Pick<Store, 'findRunOutline'>
  /** The broker of plain tasks. It may be unreachable while the engine's is not. */
  readonly taskBroker: Broker
  readonly fleet?: Pick<Fleet, 'taskSite'>
  readonly isTaskBrokerRedis?: boolean
  /** Throws if no worker can ever get a call of this queue. */
  readonly checkTaskQueue?: ((queue: string) => void) | undefined
  readonly topology: Pick<Topology, 'prefix' | 'controlExchange' | 'celeryQueue'>
  readonly logger: Logger
  readonly clock: Clock
  readonly newId: () => string
  /** Throws if the caller may not change one of these calls. */
  readonly admitCalls?: (ids: readonly string[]) => Promise<void>
}

/** A worker that is killed may have stored a result without recording it. Only the backend `postgres://` can be read here. */
export async function findStoredEnds(
  ids: readonly string[],
  { store }: Pick<CallDeps, 'store'>,
): Promise<ReadonlyMap<string, CallState>> {
  const ends = new Map<string, CallState>()
  for (const { taskId, status } of await store.findTaskResults(ids))
    if (status === 'SUCCESS' || status === 'FAILURE')
      ends.set(taskId, status === 'SUCCESS' ? 'succeeded' : 'failed')
  return ends
}

export function requireHistory({ history }: Pick<CallDeps, 'history'>): TaskHistoryStore {
  if (history !== null) return history
  throw new AppError(
    'CONFLICT_HISTORY_OFF',
    'this scheduler keeps no task history; set CELERIAC_TASK_HISTORY=true',
  )
}

export function requireTaskBroker({ taskBroker }: Pick<CallDeps, 'taskBroker'>): Broker {
  if (taskBroker.state === 'open') return taskBroker
  throw new AppError(
    'BROKER_UNAVAILABLE',
    'the broker of plain tasks is unreachable or blocked; nothing was changed',
  )
}

const parseTime = (text: string | undefined): number | undefined =>
  text === undefined ? text : Date.parse(text)

export const toCallFilter = (given: TaskCallFilter): CallFilter => ({
  name: given.name,
  states: given.state,
  queue: given.queue,
  worker: given.worker,
  since: parseTime(given.since),
  until: parseTime(given.until),
  rootId: given.root_id,
  parentId: given.parent_id,
  groupId: given.group_id,
  tag: given.tag,
  errorType: given.error_type,
  errorText: given.error,
  searchText: given.search,
})

/** Returns the given ids, or one page of those that match the filter. `defaults` apply where the filter is silent. */
export async function selectCalls(
  { ids = [], filter, cursor, dry_run: isDryRun }: Omit<RevokeTaskCallsBody, 'terminate'>,
  defaults: CallFilter & { readonly isOldestFirst?: boolean },
  deps: CallDeps,
): Promise<{ readonly ids: readonly string[]; readonly page: Omit<TaskCallChangesView, 'items'> }> {
  const history = requireHistory(deps)
  if (filter === undefined) {
    const unique = [...new Set(ids)]
    await deps.admitCalls?.(unique)
    return {
      ids: unique,
      page: { dry_run: isDryRun, matched: isDryRun ? unique.length : null, until: null, next_cursor: null },
    }
  }
  const given = toCallFilter(filter)
  const until = given.until ?? deps.clock.now() + 1
  const query = { ...defaults, ...given, states: given.states ?? defaults.states, until }
  const found = await history.listCalls({
    ...query,
    limit: maxCallsPerChange,
    ...(cursor !== undefined && { cursor }),
  })
  await deps.admitCalls?.(found.items.map(({ taskId }) => taskId))
  const matched = isDryRun ? await history.countCalls(query) : null
  return {
    ids: found.items.map(({ taskId }) => taskId),
    page: { dry_run: isDryRun, matched, until: isoOf(until), next_cursor: found.cursor },
  }
}

/** Calls are read in batches, because each may come with a message of 256 KiB. */
const callsPerBatch = 50

export async function mapInBatches<T>(
  ids: readonly string[],
  work: (batch: readonly string[]) => Promise<readonly T[]>,
): Promise<T[]> {
  const results: T[] = []
  for (let from = 0; from < ids.length; from += callsPerBatch)
    results.push(...(await work(ids.slice(from, from + callsPerBatch))))
  return results
}
