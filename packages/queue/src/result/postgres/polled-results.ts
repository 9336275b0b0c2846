import { readyStates, replacesState, type TaskMeta } from '@celeriac/celery'
import { AppError, messageOf, type Clock } from '@celeriac/core'
import { systemClock, type Logger } from '@celeriac/runtime'
import { Watchers, type OnMeta, type OnUnreadable } from '../watchers.ts'
import { CallBatcher } from './call-batcher.ts'
import { ResultPoller, type SeenResult } from './result-poller.ts'

/** One statement writes at most this many rows. */
export const batchSize = 500
/** A clean-up statement deletes this many rows of each table, which keeps locks short and transactions small. */
const expiredPerStatement = 1_000

interface StateRow {
  readonly taskId: string
  readonly status: string
}

/** A table with one row per task. `Row` is written, and `Version` is read. */
export interface ResultTable<Row, Version> {
  readonly write: (rows: readonly Row[]) => Promise<void>
  readonly find: (taskIds: readonly string[]) => Promise<readonly Version[]>
  readonly findChanged: (seen: readonly SeenResult[]) => Promise<readonly Version[]>
  readonly decode: (row: Version) => TaskMeta
  /** Combines two states of a task in one batch. @default the later one */
  readonly merge?: (earlier: Row, later: Row) => Row
}

interface StartableStore {
  start(): Promise<void>
  stop(): Promise<void>
}

interface PolledResultsOptions<Store> {
  readonly openStore: () => Store | Promise<Store>
  readonly clock?: Clock
  readonly logger?: Logger
}

/**
 * Task states in a database table. Concurrent reads and writes share statements. Watches poll for rows
 * (result-poller.ts), at once for those that this process has stored itself.
 */
export class PolledResults<
  Row extends StateRow,
  Version extends StateRow & SeenResult,
  Store extends StartableStore,
> {
  readonly #table: ResultTable<Row, Version>
  readonly #options: PolledResultsOptions<Store>
  readonly #watchers = new Watchers((taskId) => this.#poller?.remove(taskId))
  readonly #writes = new CallBatcher((rows: readonly Row[]) => this.#write(rows), batchSize)
  readonly #reads = new CallBatcher((lists: readonly (readonly string[])[]) => this.#read(lists), batchSize)
  #poller: ResultPoller<Version> | null = null
  #store: Store | null = null

  constructor(table: ResultTable<Row, Version>, options: PolledResultsOptions<Store>) {
    this.#table = table
    this.#options = options
  }

  async start(): Promise<void> {
    if (this.#store !== null) return
    const store = await this.#options.openStore()
    await store.start()
    this.#store = store
    this.#poller = new ResultPoller({
      clock: this.#options.clock ?? systemClock,
      find: this.#table.findChanged,
      onResult: (row) => this.#report(row),
    })
  }

  async stop(): Promise<void> {
    const store = this.#store
    this.#store = null
    this.#watchers.clear()
    this.#poller?.stop()
    this.#poller = null
    await store?.stop()
  }

  /** @throws AppError STORE_UNAVAILABLE before `start` and after `stop` */
  requireStore(): Store {
    if (this.#store === null) throw new AppError('STORE_UNAVAILABLE', 'the result backend is not started')
    return this.#store
  }

  store(row: Row): Promise<void> {
    return this.#writes.add(row)
  }

  async find(taskIds: readonly string[]): Promise<ReadonlyMap<string, TaskMeta>> {
    const rows = await this.#reads.add(taskIds)
    return new Map(rows.map((row) => [row.taskId, this.#table.decode(row)]))
  }

  async watch(taskIds: readonly string[], onMeta: OnMeta, onUnreadable?: OnUnreadable): Promise<() => void> {
    const rows = await this.#reads.add(taskIds)
    const remove = this.#watchers.add(taskIds, onMeta, onUnreadable)
    const changes = new Map(rows.map(({ taskId, change }) => [taskId, change]))
    for (const row of rows) this.#report(row)
    for (const taskId of taskIds)
      if (this.#watchers.isWatched(taskId)) this.#poller?.add(taskId, changes.get(taskId) ?? 0)
    return remove
  }

  async #read(lists: readonly (readonly string[])[]): Promise<readonly (readonly Version[])[]> {
    const rows = await this.#table.find([...new Set(lists.flat())])
    const byId = new Map(rows.map((row) => [row.taskId, row]))
    return lists.map((taskIds) => taskIds.flatMap((taskId) => byId.get(taskId) ?? []))
  }

  async #write(rows: readonly Row[]): Promise<readonly void[]> {
    const latest = latestPerTask(rows, this.#table.merge)
    await this.#table.write(latest)
    // Watchers hear of it through the poller, because a stored end may have kept the new state out.
    for (const { taskId } of latest) if (this.#watchers.isWatched(taskId)) this.#poller?.add(taskId, 0)
    return rows.map(() => undefined)
  }

  #report(row: Version): void {
    try {
      this.#watchers.tell(this.#table.decode(row))
    } catch (error) {
      this.#options.logger?.warn({ err: messageOf(error) }, 'a stored result cannot be read')
      if (readyStates.has(row.status)) this.#watchers.fail(row.taskId, error)
    }
  }
}

/** A statement cannot write a row twice. Of several states of a task the last one is kept, but a final state stays. */
export function latestPerTask<Row extends StateRow>(
  rows: readonly Row[],
  merge?: (earlier: Row, later: Row) => Row,
): readonly Row[] {
  const latest = new Map<string, Row>()
  for (const row of rows) {
    const earlier = latest.get(row.taskId)
    if (!replacesState(earlier?.status, row.status)) continue
    latest.set(row.taskId, earlier === undefined || merge === undefined ? row : merge(earlier, row))
  }
  return [...latest.values()]
}

/** Repeats a limited delete until nothing is left. Returns the number of rows. */
export async function deleteInBatches(deleteBatch: (limit: number) => Promise<number>): Promise<number> {
  let removed = 0
  for (;;) {
    const batch = await deleteBatch(expiredPerStatement)
    removed += batch
    if (batch < expiredPerStatement) return removed
  }
}
