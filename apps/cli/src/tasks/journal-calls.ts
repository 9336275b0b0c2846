/** Answers the requests of `task list` and `task retry` from the journal, as the scheduler does from its history. */
import type { BodyOf, Client } from '@celeriac/client'
import { maxCallsPerChange, type TaskCallChangesView, type TaskCallFilter } from '@celeriac/contracts/http'
import type { CallState } from '@celeriac/core'
import {
  readRecord,
  refused,
  requireRetried,
  toSummary,
  type FailureList,
  type ListedFailure,
} from '@celeriac/queue/failures'
import { usageFault } from '../cli-fault.ts'
import type { JournalApp } from './journal-app.ts'
import { listWaiting } from './waiting-calls.ts'

export type CallSource = Pick<Client, 'listTaskCalls' | 'retryTaskCall' | 'retryTaskCalls'>

const defaultLimit = 50

export const serveFailures = ({ failures, calls }: JournalApp): CallSource => ({
  async listTaskCalls({ limit = defaultLimit, cursor, state, ...given } = {}) {
    if (state === 'waiting') return listWaiting(calls, given, Number(limit), cursor)
    const filter = { ...given, state: state?.split(',') as CallState[] | undefined }
    return mapPage(select(failures, filter, cursor), Number(limit), (each) => toSummary(readRecord(each)))
  },
  async retryTaskCall(id, body) {
    const [outcome = refused(String(id), null, 'not_found')] = await failures.retryIds([String(id)], {
      ...body,
      args: body?.args?.slice(),
      detach: body?.detach === true,
      from_repr: false,
    })
    return requireRetried(outcome)
  },
  retryTaskCalls: (body = {}) => retryMany(failures, body),
})

async function retryMany(
  failures: FailureList,
  { ids, filter: given, cursor, queue, detach = false, dry_run: isDryRun = false }: BodyOf<'retryTaskCalls'>,
): Promise<TaskCallChangesView> {
  const request = { queue, detach, from_repr: false, dry_run: isDryRun }
  if (ids !== undefined) {
    const items = await failures.retryIds(ids, request)
    return { dry_run: isDryRun, matched: items.length, until: null, items, next_cursor: null }
  }
  const filter = {
    ...given,
    state: given?.state?.slice(),
    until: given?.until ?? new Date(Date.now() + 1).toISOString(),
  }
  let matched = 0
  if (isDryRun) for await (const _ of select(failures, filter)) matched += 1
  const page = await mapPage(select(failures, filter, cursor, 'listOldestFirst'), maxCallsPerChange, (each) =>
    failures.retry(each, request),
  )
  return { dry_run: isDryRun, matched: isDryRun ? matched : null, until: filter.until, ...page }
}

function select(
  failures: FailureList,
  filter: TaskCallFilter,
  cursor?: string,
  method: 'list' | 'listOldestFirst' = 'list',
): AsyncIterable<ListedFailure> {
  if (filter.state?.some((state) => state !== 'failed' && state !== 'rejected') === true)
    throw usageFault(
      'without a scheduler, only failed and rejected calls are kept; leave out --state, or list --state waiting alone',
    )
  if (cursor === undefined) return failures[method](filter)
  const [, at, key] = /^(\d{1,16})\.([\w-]+)$/.exec(cursor) ?? []
  if (key === undefined) throw usageFault('--cursor takes the next_cursor of an earlier list')
  return failures[method](filter, { at: Number(at), key })
}

async function mapPage<Item>(
  failures: AsyncIterable<ListedFailure>,
  limit: number,
  toItem: (failure: ListedFailure) => Item | Promise<Item>,
): Promise<{ items: Item[]; next_cursor: string | null }> {
  const items: Item[] = []
  let cursor: string | null = null
  for await (const failure of failures) {
    if (items.length >= limit) return { items, next_cursor: cursor }
    items.push(await toItem(failure))
    cursor = `${failure.place}.${failure.key}`
  }
  return { items, next_cursor: null }
}
