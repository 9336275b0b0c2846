/**
 * One pass through what is old: versions of models that were archived, rows of runs, the versions of documents and
 * notifications that they leave, what stays behind of other runs (logs, artifacts), results and history of plain tasks,
 * entries of the audit log, and at last the files of all that was given up, now or by a pass that did not come to its end.
 *
 * Every step is one short transaction, or the removal of files that the database no longer speaks of, and can be taken
 * again. Between the deletion of a run and that of its files stands a record in the database: whoever dies there leaves
 * the record, and whoever dies between the files and the record finds nothing to remove the next time.
 */
import { type ArtifactLayout, isObjectStore } from '@celeriac/artifacts'
import {
  isAppError,
  type ArchivedVersion,
  type ArchivedVersionCursor,
  type DagVersionKey,
  type FileRemoval,
  type FinishedRunCursor,
  type LooseFile,
  type RetentionCounts,
  type RetentionLimits,
  type Store,
  type TaskHistoryStore,
} from '@celeriac/core'
import { type Logger, isOutage } from '@celeriac/runtime'
import {
  bundleLooseForMs,
  hasUploads,
  looseForMs,
  removeLooseFile,
  removeUnusedBundle,
} from './loose-files.ts'
import type { RetentionPolicy } from './retention-policy.ts'
import { isMounted, removeRunFiles, type RunFilesDeps } from './run-files.ts'

/** Sizes of the batches: each takes some ten milliseconds, so that nothing else waits for the database because of them. */
export interface RetentionBatches {
  readonly runs: number
  /** Operator tasks of the runs of one batch. */
  readonly tasks: number
  readonly files: number
  readonly taskResults: number
  readonly auditEntries: number
  readonly modelVersions: number
}

export const defaultBatches: RetentionBatches = {
  runs: 200,
  tasks: 2_000,
  files: 200,
  taskResults: 1_000,
  auditEntries: 1_000,
  modelVersions: 20,
}

export interface PassDeps {
  readonly store: Store
  readonly history?: TaskHistoryStore
  readonly artifacts: ArtifactLayout
  readonly remove?: NonNullable<RunFilesDeps['remove']>
  readonly logger: Logger
  readonly batches: RetentionBatches
  readonly policy: Pick<RetentionPolicy, 'datasetFilesMs'>
  /** Between two batches: keeps the right to go on, gives others the database for a while. Rejects to end the pass. */
  readonly breathe: () => Promise<void>
  /** Aborts when the process stops. */
  readonly signal: AbortSignal
}

const versionsAtOnce = 50
const callsAtOnce = 2_000
/** Each removal takes a few requests to an object store, and the right to delete must outlast a batch. */
const remoteRemovalsAtOnce = 25
/** An execution that the engine has given up may go on writing for a while. */
const leftoverAgeMs = 86_400_000

/** Who deletes, in the history of a model. */
const retentionActor = 'retention'
const staysFor: ReadonlySet<string> = new Set([
  'CONFLICT_MODEL_IN_USE',
  'CONFLICT_MODEL_NOT_ARCHIVED',
  'NOT_FOUND_MODEL',
])

type Counts = { -readonly [Key in keyof RetentionCounts]-?: number }

const noCounts = (): Counts => ({
  runs: 0,
  operatorTasks: 0,
  logs: 0,
  artifacts: 0,
  taskResults: 0,
  auditEntries: 0,
  modelVersions: 0,
  dagVersions: 0,
  notifications: 0,
  uploads: 0,
  taskCalls: 0,
  files: 0,
  filesFailed: 0,
})

/** What it did is in `counts` also when it fails in the middle. */
export class RetentionPass {
  readonly #deps: PassDeps
  readonly #limits: RetentionLimits
  readonly #counts = noCounts()

  constructor(deps: PassDeps, limits: RetentionLimits) {
    this.#deps = deps
    this.#limits = limits
  }

  get counts(): RetentionCounts {
    return { ...this.#counts }
  }

  async run(): Promise<void> {
    const { store, batches } = this.#deps
    const { modelVersions, runs, logs, artifacts, audit } = this.#limits
    // First: the runs that they came from go with the others then.
    if (modelVersions !== null) await this.#deleteModelVersions(modelVersions)
    if (runs !== null) {
      await this.#retireRuns(runs)
      await this.#retireDagVersions(runs)
      await this.#deleteAll('notifications', () =>
        store.deleteOldNotifications({ madeBefore: runs, limit: batches.runs }),
      )
    }
    if (logs !== null) await this.#retireFiles('logs', logs)
    if (artifacts !== null) await this.#retireFiles('artifacts', artifacts)
    // On a disk, the housekeeper finds leftovers by walking all runs. An object store is listed once for each run.
    if (isObjectStore(this.#deps.artifacts.root))
      await this.#retireFiles('leftovers', (await store.readClock()) - leftoverAgeMs)
    await this.#deleteAll('taskResults', () => store.deleteExpiredTaskResults({ limit: batches.taskResults }))
    await this.#deleteTaskCalls()
    if (audit !== null)
      await this.#deleteAll('auditEntries', () =>
        store.deleteOldAudit({ madeBefore: audit, limit: batches.auditEntries }),
      )
    await this.#removeFiles()
    // A copy of a database that uses the storage of the original is started with this limit off.
    if (runs === null) return
    await this.#removeLooseFiles('run', looseForMs)
    await this.#removeUnusedBundles()
    const { datasetFilesMs = null } = this.#deps.policy
    if (datasetFilesMs !== null) await this.#removeLooseFiles('dataset', datasetFilesMs)
  }

  async #deleteModelVersions(archivedBefore: number): Promise<void> {
    const { store, batches, breathe } = this.#deps
    let after: ArchivedVersionCursor | null = null
    for (;;) {
      const batch: readonly ArchivedVersion[] = await store.listArchivedModelVersions({
        archivedBefore,
        after,
        limit: batches.modelVersions,
      })
      const last = batch.at(-1)
      if (last === undefined) return
      for (const version of batch)
        if (await this.#deleteModelVersion(version, archivedBefore)) this.#counts.modelVersions += 1
      after = last.cursor
      await breathe()
    }
  }

  /** False: it is in use, or somebody restored or deleted it just now. */
  async #deleteModelVersion({ name, version }: ArchivedVersion, archivedBefore: number): Promise<boolean> {
    try {
      await this.#deps.store.deleteModelVersion({ name, version, archivedBefore, actor: retentionActor })
    } catch (error) {
      if (isAppError(error) && staysFor.has(error.code)) return false
      throw error
    }
    return true
  }

  async #retireRuns(finishedBefore: number): Promise<void> {
    const { store, batches, breathe } = this.#deps
    let after: FinishedRunCursor | null = null
    do {
      const batch: Awaited<ReturnType<Store['retireRuns']>> = await store.retireRuns({
        finishedBefore,
        after,
        maxRuns: batches.runs,
        maxTasks: batches.tasks,
      })
      this.#counts.runs += batch.runs
      this.#counts.operatorTasks += batch.operatorTasks
      after = batch.next
      await breathe()
    } while (after !== null)
  }

  async #retireDagVersions(replacedBefore: number): Promise<void> {
    const { store, breathe } = this.#deps
    let after: DagVersionKey | null = null
    do {
      const batch = await store.retireDagVersions({ replacedBefore, after, limit: versionsAtOnce })
      this.#counts.dagVersions += batch.versions
      after = batch.next
      await breathe()
    } while (after !== null)
  }

  async #deleteTaskCalls(): Promise<void> {
    const { history, breathe } = this.#deps
    const { taskCalls: limits } = this.#limits
    if (history === undefined || limits === undefined) return
    const expiry = await history.findCallExpiry(limits)
    for (let from: number | null = 0; from !== null; await breathe()) {
      const batch = await history.deleteExpiredCalls({ ...expiry, from, limit: callsAtOnce })
      this.#counts.taskCalls += batch.deleted
      from = batch.next
    }
    // The counts of unrecorded successes are deleted with the recorded ones, so statistics never show only a part.
    const before = expiry.succeededBefore
    if (before === null) return
    while ((await history.deleteUnrecordedCalls({ before, limit: callsAtOnce })) > 0) await breathe()
  }

  /** Deletes batch after batch, until one is empty. */
  async #deleteAll(kind: keyof Counts, deleteBatch: () => Promise<number>): Promise<void> {
    for (let deleted = 1; deleted > 0; await this.#deps.breathe()) {
      deleted = await deleteBatch()
      this.#counts[kind] += deleted
    }
  }

  /** Takes one at a time, because finding out whether a run is pinned to a file reads all runs. */
  async #removeLooseFiles(kind: LooseFile['kind'], ageMs: number): Promise<void> {
    const { store, artifacts, logger, breathe } = this.#deps
    for (; await hasUploads(artifacts); await breathe()) {
      const [file] = await store.claimLooseFiles({ kind, ageMs, limit: 1 })
      if (file === undefined) return
      try {
        const isRemoved = !file.isNamed && (await removeLooseFile(file, this.#deps))
        if (isRemoved) this.#counts.uploads += 1
        if (isRemoved || file.isNamed) await store.forgetLooseFile(file)
      } catch (err) {
        if (isOutage(err)) throw err
        this.#counts.filesFailed += 1
        logger.warn({ err, kind: file.kind, key: file.key }, 'an unused upload could not be removed')
      }
    }
  }

  async #removeUnusedBundles(): Promise<void> {
    const { store, artifacts, batches, logger, breathe } = this.#deps
    // Without the folder the store is not mounted, or has never had a bundle.
    for (; await isMounted(artifacts, 'bundles'); await breathe()) {
      const notes = await store.claimLooseFiles({
        kind: 'bundle',
        ageMs: bundleLooseForMs,
        limit: batches.files,
      })
      if (notes.length === 0) return
      for (const note of notes)
        try {
          if (await removeUnusedBundle(note, this.#deps)) this.#counts.uploads += 1
        } catch (err) {
          if (isOutage(err)) throw err
          this.#counts.filesFailed += 1
          logger.warn({ err, bundle: note.key }, 'an unused bundle could not be removed')
        }
    }
  }

  async #retireFiles(kind: Exclude<FileRemoval['kind'], 'run'>, finishedBefore: number): Promise<void> {
    const { store, batches, breathe } = this.#deps
    for (let isDone = false; !isDone; await breathe()) {
      const batch = await store.retireFiles({ kind, finishedBefore, limit: batches.runs })
      if (kind !== 'leftovers') this.#counts[kind] += batch.runs
      isDone = batch.isDone
    }
  }

  async #removeFiles(): Promise<void> {
    const { store, artifacts, logger, batches, breathe, signal } = this.#deps
    let after: Parameters<Store['listFileRemovals']>[0]['after'] = null
    const limit = isObjectStore(artifacts.root)
      ? Math.min(batches.files, remoteRemovalsAtOnce)
      : batches.files
    for (;;) {
      const page = await store.listFileRemovals({ limit, after })
      const last = page.at(-1)
      if (last === undefined) return
      if (!(await isMounted(artifacts, 'runs'))) {
        logger.warn(
          { artifacts: artifacts.root },
          'the artifact store has no runs; their files go once it has',
        )
        return
      }
      const done: FileRemoval[] = []
      for (const { removal } of page) {
        // Each may take long; the breath below ends the pass.
        if (signal.aborted) break
        if (await this.#remove(removal)) done.push(removal)
      }
      await store.forgetFileRemovals(done)
      this.#counts.files += done.filter(({ kind }) => kind !== 'leftovers').length
      after = last
      await breathe()
    }
  }

  /** One that fails (a right is missing, a disk is ill) holds up no other. */
  async #remove(removal: FileRemoval): Promise<boolean> {
    const { logger } = this.#deps
    try {
      await removeRunFiles(removal, this.#limits, this.#deps)
      return true
    } catch (err) {
      // Without the database or the object store there is nothing to go on with; a run that cannot be read is a matter of its own.
      if (isOutage(err)) throw err
      this.#counts.filesFailed += 1
      logger.warn({ err, run_id: removal.runId, kind: removal.kind }, 'files of a run could not be removed')
      return false
    }
  }
}
