import { parseResultTuples, readyStates, taskIdsOf, type ResultTuple, type TaskMeta } from '@celeriac/celery'
import {
  messageOf,
  type Clock,
  type DjangoChordCount,
  type DjangoResultRow,
  type DjangoResultStore,
  type DjangoResultVersion,
} from '@celeriac/core'
import { newId, type Logger } from '@celeriac/runtime'
import { CallBatcher } from '../postgres/call-batcher.ts'
import { batchSize, deleteInBatches, latestPerTask, PolledResults } from '../postgres/polled-results.ts'
import {
  unsupported,
  type ChordPart,
  type ChordProgress,
  type ResultBackend,
  type StoredResult,
} from '../result-backend.ts'
import { chordLeaseMs, type ResultRetention } from '../retention.ts'
import type { OnMeta, OnUnreadable } from '../watchers.ts'
import { decodeGroupRow, decodeResultRow, encodeResultRow } from './django-rows.ts'

export interface DjangoBackendOptions extends ResultRetention {
  /** `start` calls this, so that other programs never load the database driver. */
  readonly openStore: () => DjangoResultStore | Promise<DjangoResultStore>
  readonly clock?: Clock
  readonly logger?: Logger
}

/** A chord member that has ended, with its result as a row. */
interface EndedMember {
  readonly groupId: string
  readonly row: DjangoResultRow
}

/** Keeps results in the tables of django-celery-results. The store's chord-counters.ts describes the chord protocol. */
export class DjangoBackend implements ResultBackend {
  readonly name = 'django'
  readonly hasChords = true
  readonly needsChordMembers = true
  readonly replyTo = null
  readonly #options: DjangoBackendOptions
  readonly #id = newId()
  readonly #results: PolledResults<DjangoResultRow, DjangoResultVersion, DjangoResultStore>
  readonly #members = new CallBatcher((members: readonly EndedMember[]) => this.#count(members), batchSize)

  constructor(options: DjangoBackendOptions) {
    this.#options = options
    this.#results = new PolledResults(
      {
        write: (rows) => this.#started().storeResults(rows),
        find: (taskIds) => this.#findRows(taskIds),
        findChanged: (seen) => this.#started().findChangedResults(seen),
        decode: decodeResultRow,
        merge: (earlier, later) => (earlier.hasStarted === true ? { ...later, hasStarted: true } : later),
      },
      options,
    )
  }

  start(): Promise<void> {
    return this.#results.start()
  }

  stop(): Promise<void> {
    return this.#results.stop()
  }

  async store(results: readonly StoredResult[]): Promise<void> {
    await Promise.all(results.map(encodeResultRow).map((row) => this.#results.store(row)))
  }

  find(taskIds: readonly string[]): Promise<ReadonlyMap<string, TaskMeta>> {
    return this.#results.find(taskIds)
  }

  watch(taskIds: readonly string[], onMeta: OnMeta, onUnreadable?: OnUnreadable): Promise<() => void> {
    return this.#results.watch(taskIds, onMeta, onUnreadable)
  }

  forget(taskIds: readonly string[]): Promise<void> {
    return this.#started().deleteResults(taskIds)
  }

  saveGroup(groupId: string, result: ResultTuple): Promise<void> {
    return this.#started().saveGroup(groupId, JSON.stringify(result))
  }

  async findGroup(groupId: string): Promise<ResultTuple | null> {
    const row = await this.#started().findGroup(groupId)
    return row === null ? null : decodeGroupRow(groupId, row)
  }

  forgetGroup(groupId: string): Promise<void> {
    return this.#started().deleteGroup(groupId)
  }

  async setChordSize(groupId: string, size: number, members?: readonly ResultTuple[]): Promise<void> {
    if (members === undefined) throw unsupported(this.name, 'a chord whose members are not listed')
    await this.#started().openChord({ groupId, size, members: JSON.stringify(members) })
  }

  growChord(): Promise<void> {
    return Promise.reject(unsupported(this.name, 'addToChord'))
  }

  async addChordPart({ groupId, taskId, state, result }: ChordPart): Promise<ChordProgress> {
    const meta = { task_id: taskId, status: state, result, traceback: null, children: [], date_done: null }
    const count = await this.#members.add({ groupId, row: encodeResultRow({ meta }) })
    if (count.kind === 'waiting') return count
    if (count.kind === 'unknown') {
      this.#options.logger?.warn(
        { task_id: taskId, group_id: groupId },
        'a chord has no counter: it has already ended, or its caller uses another result backend',
      )
      return { kind: 'ended' }
    }
    if (count.holder !== this.#holderName(taskId)) return { kind: 'claimed', retryAfterMs: count.remainingMs }
    const header: ResultTuple = [[groupId, null], parseResultTuples(JSON.parse(count.members))]
    return { kind: 'complete', header, parts: await this.#loadParts(header) }
  }

  endChord(groupId: string): Promise<void> {
    return this.#started().endChord(groupId)
  }

  /** The rows are Django's, so there is no default age: its `result_expires` may be longer than ours. */
  async removeExpired(): Promise<number> {
    const { resultExpiresMs: ageMs = null } = this.#options
    return ageMs === null ? 0 : deleteInBatches((limit) => this.#started().deleteExpired({ ageMs, limit }))
  }

  async #count(members: readonly EndedMember[]): Promise<readonly DjangoChordCount[]> {
    const store = this.#started()
    // The body's arguments are read from the results table, so even a member that ignores its result needs a row.
    await store.storeResults(latestPerTask(members.map(({ row }) => row)), { keepsFinal: true })
    const leaseMs = chordLeaseMs(this.#options)
    const forOthers = new Map<string, DjangoChordCount>()
    const counts: DjangoChordCount[] = []
    for (const { groupId, row } of members) {
      let count = forOthers.get(groupId)
      if (count === undefined) {
        // The first member of each chord counts them all in one transaction.
        const taskIds = members.filter((each) => each.groupId === groupId).map((each) => each.row.taskId)
        const holder = this.#holderName(row.taskId)
        count = await store.countChordMembers({ groupId, taskIds, holder, leaseMs })
        // If it got the claim, the others need not wait: it stays unacknowledged until the body is published.
        const isHolder = count.kind === 'claimed' && count.holder === holder
        forOthers.set(groupId, isHolder ? { kind: 'waiting', counted: taskIds.length, size: null } : count)
      }
      counts.push(count)
    }
    return counts
  }

  /** A result that is missing or unreadable counts as a failed member, so that the body fails with the reason. */
  async #loadParts(header: ResultTuple): Promise<readonly ChordPart[]> {
    const [[groupId]] = header
    const taskIds = taskIdsOf(header)
    const rows = new Map((await this.#findRows(taskIds)).map((row) => [row.taskId, row]))
    return taskIds.map((taskId, groupIndex) => {
      const place = { groupId, taskId, groupIndex }
      const row = rows.get(taskId)
      if (row === undefined || !readyStates.has(row.status))
        return { ...place, ...failedWith('its result was deleted before the chord ended') }
      try {
        return { ...place, state: row.status, result: decodeResultRow(row).result }
      } catch (error) {
        return { ...place, ...failedWith(messageOf(error)) }
      }
    })
  }

  #findRows(taskIds: readonly string[]): Promise<readonly DjangoResultVersion[]> {
    return this.#started().findChangedResults(taskIds.map((taskId) => ({ taskId, change: 0 })))
  }

  #holderName(taskId: string): string {
    return `${this.#id}/${taskId}`
  }

  #started(): DjangoResultStore {
    return this.#results.requireStore()
  }
}

const failedWith = (message: string): Pick<ChordPart, 'state' | 'result'> => ({
  state: 'FAILURE',
  result: { exc_type: 'BackendError', exc_message: [message], exc_module: 'celery.exceptions' },
})
