import {
  decodeChordPart,
  decodeGroup,
  decodeMeta,
  encodeChordPart,
  encodeGroup,
  encodeMeta,
  type ResultTuple,
  type TaskMeta,
} from '@celeriac/celery'
import type {
  Clock,
  TaskChordCount,
  TaskChordPart,
  TaskResultRow,
  TaskResultStore,
  TaskResultVersion,
} from '@celeriac/core'
import { newId, type Logger } from '@celeriac/runtime'
import type {
  ChordPart,
  ChordProgress,
  ResultBackend,
  RevocationScope,
  RevocationStore,
  StoredResult,
} from '../result-backend.ts'
import { chordLeaseMs, resultExpiresMs, type ResultRetention } from '../retention.ts'
import type { OnMeta, OnUnreadable } from '../watchers.ts'
import { CallBatcher } from './call-batcher.ts'
import { batchSize, deleteInBatches, PolledResults } from './polled-results.ts'
import { postgresRevocations } from './postgres-revocations.ts'

export interface PostgresBackendOptions extends ResultRetention {
  /** Makes the store; `start` calls it, so that programs without PostgreSQL never load its driver. */
  readonly openStore: () => TaskResultStore | Promise<TaskResultStore>
  readonly clock?: Clock
  readonly logger?: Logger
}

/**
 * The default backend keeps results durably in Celeriac's own tables. Chords are counted under the lock of their row (see
 * add-task-chord-parts.ts of the store).
 */
export class PostgresBackend implements ResultBackend {
  readonly name = 'postgres'
  readonly hasChords = true
  readonly replyTo = null
  readonly #expiresMs: number | null
  readonly #leaseMs: number
  readonly #holder = newId()
  readonly #results: PolledResults<TaskResultRow, TaskResultVersion, TaskResultStore>
  readonly #parts = new CallBatcher((parts: readonly TaskChordPart[]) => this.#addParts(parts), batchSize)

  constructor(options: PostgresBackendOptions) {
    this.#expiresMs = resultExpiresMs(options)
    this.#leaseMs = chordLeaseMs(options)
    this.#results = new PolledResults(
      {
        write: (results) => this.#started().storeTaskResults({ results, expiresMs: this.#expiresMs }),
        find: (taskIds) => this.#started().findTaskResults(taskIds),
        findChanged: (seen) => this.#started().findChangedTaskResults(seen),
        decode: ({ meta }) => decodeMeta(meta),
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
    await Promise.all(
      results.map(({ meta }) =>
        this.#results.store({ taskId: meta.task_id, status: meta.status, meta: encodeMeta(meta) }),
      ),
    )
  }

  find(taskIds: readonly string[]): Promise<ReadonlyMap<string, TaskMeta>> {
    return this.#results.find(taskIds)
  }

  watch(taskIds: readonly string[], onMeta: OnMeta, onUnreadable?: OnUnreadable): Promise<() => void> {
    return this.#results.watch(taskIds, onMeta, onUnreadable)
  }

  forget(taskIds: readonly string[]): Promise<void> {
    return this.#started().deleteTaskResults(taskIds)
  }

  saveGroup(groupId: string, result: ResultTuple): Promise<void> {
    const expiresMs = this.#expiresMs
    return this.#started().saveTaskGroup({ groupId, result: encodeGroup(result), expiresMs })
  }

  async findGroup(groupId: string): Promise<ResultTuple | null> {
    const text = await this.#started().findTaskGroup(groupId)
    return text === null ? null : decodeGroup(text)
  }

  forgetGroup(groupId: string): Promise<void> {
    return this.#started().deleteTaskGroup(groupId)
  }

  setChordSize(groupId: string, size: number): Promise<void> {
    return this.#started().setTaskChordSize({ groupId, size, expiresMs: null })
  }

  growChord(groupId: string, members: number): Promise<void> {
    return this.#started().growTaskChord({ groupId, members, expiresMs: null })
  }

  async addChordPart(part: ChordPart): Promise<ChordProgress> {
    const { groupId, taskId, groupIndex } = part
    const holder = `${this.#holder}/${taskId}`
    const count = await this.#parts.add({ groupId, taskId, groupIndex, holder, part: encodeChordPart(part) })
    // Counting has lifted the expiry, which only an open chord is free of.
    if (count.kind === 'ended') await this.endChord(groupId)
    if (count.kind !== 'complete') return count
    const rows = await this.#started().listTaskChordParts(groupId)
    return {
      kind: 'complete',
      parts: rows.map((row) => ({ ...decodeChordPart(row.part), groupId, groupIndex: row.groupIndex })),
    }
  }

  endChord(groupId: string): Promise<void> {
    return this.#started().endTaskChord(groupId, this.#expiresMs)
  }

  removeExpired(): Promise<number> {
    return deleteInBatches((limit) => this.#started().deleteExpiredTaskResults({ limit }))
  }

  openRevocations(scope: RevocationScope): RevocationStore | undefined {
    if (this.#started().listTaskRevocations === undefined) return undefined
    return postgresRevocations(() => this.#started(), scope)
  }

  #addParts(parts: readonly TaskChordPart[]): Promise<readonly TaskChordCount[]> {
    return this.#started().addTaskChordParts({ parts, leaseMs: this.#leaseMs, expiresMs: null })
  }

  #started(): TaskResultStore {
    return this.#results.requireStore()
  }
}
