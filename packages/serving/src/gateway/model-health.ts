import {
  type ArtifactLayout,
  findDeploymentFiles,
  isCommitted,
  isObjectStore,
  isStoreFailure,
  locate,
  readSidecar,
} from '@celeriac/artifacts'
import { AppError, type Clock, type ModelVersionRecord } from '@celeriac/core'
import { within, type ArtifactStoreProbe } from '@celeriac/runtime'
import { noWorker } from '../call-errors.ts'
import type { PredictFleet } from '../predict-fleet.ts'
import type { WorkerPresence } from './worker-presence.ts'

type Version = Pick<ModelVersionRecord, 'name' | 'version' | 'uri'>

interface Check {
  readonly model: Version
  readonly changedAt: number
  readonly fault: string | null
  /** The call that last checked it in full: 0 if none has, and -1 if its folder has changed since. */
  readonly turn: number
}

/** A model in a worker's memory answers while the object store does not. */
interface Outages {
  readonly clock: Clock
  readonly probe?: Pick<ArtifactStoreProbe, 'check'> | undefined
  readonly isLoaded: (model: Version) => boolean
}

const storeWaitMs = 1_000
const checkedPerCall = 32
const notStored = 'its files are not in the artifact store'

/** Whether predictions can be had, before anybody asks for one: somebody must score, and find the files of the model. */
export class ModelHealth {
  readonly #workers: Pick<WorkerPresence, 'isServed'>
  readonly #artifacts: Pick<ArtifactLayout, 'root'>
  readonly #outages: Outages | undefined
  #checks: ReadonlyMap<string, Check> = new Map()
  #turn = 0
  readonly #fleet: Pick<PredictFleet, 'isStarting'> | undefined

  constructor(deps: {
    readonly workers: Pick<WorkerPresence, 'isServed'>
    readonly artifacts: Pick<ArtifactLayout, 'root'>
    readonly outages?: Outages
    readonly fleet?: Pick<PredictFleet, 'isStarting'>
  }) {
    this.#workers = deps.workers
    this.#fleet = deps.fleet
    this.#artifacts = deps.artifacts
    this.#outages = isObjectStore(deps.artifacts.root) ? deps.outages : undefined
  }

  /** Whether a worker takes predictions. */
  async isServed(): Promise<boolean> {
    return this.#workers.isServed()
  }

  async isStarting(uri?: string): Promise<boolean> {
    return (await this.#fleet?.isStarting(uri)) ?? false
  }

  /** Throws PREDICT_SHED when no worker takes predictions, TASK_ARTIFACT_NOT_FOUND when it would not find the model. */
  async require(model: Version): Promise<void> {
    const { name, version, uri } = model
    const fault = await this.#findFaultDespiteOutage(model)
    if (fault !== null)
      throw new AppError('TASK_ARTIFACT_NOT_FOUND', `the model cannot be loaded: ${fault}`, {
        details: { name, version, uri },
      })
    if (!(await this.isServed())) throw noWorker()
    if (await this.isStarting(uri))
      throw new AppError('PREDICT_SHED', 'the model is still loading; try again shortly')
  }

  /** Why workers cannot load a version, or null if all of its files are there. Throws STORE_UNAVAILABLE. */
  async faultOf(model: Version): Promise<string | null> {
    try {
      const files = await findDeploymentFiles(model, this.#artifacts)
      if (!(await isCommitted(model.uri))) return notStored
      // Deployments of earlier releases do not list them.
      const { files: listed = [] } = await readSidecar(model.uri, this.#artifacts)
      const found = new Set<unknown>(files.map(({ name }) => name))
      const missing = (listed as readonly unknown[]).filter((name) => !found.has(name))
      return missing.length === 0 ? null : `${missing.join(', ')} is missing`
    } catch (error) {
      if (isStoreFailure(error)) throw error
      return notStored
    }
  }

  /**
   * The faults of many versions by URI, without reading every sidecar. Each folder's time of change is looked up. Then a
   * bounded number of versions is checked in full: changed ones, those never checked, then those checked longest ago.
   */
  async findFaults(models: readonly Version[]): Promise<ReadonlyMap<string, string>> {
    const faults = new Map<string, string>()
    const checks = new Map<string, Check>()
    const turn = ++this.#turn
    const changes = await Promise.all(models.map(({ uri }) => this.#changedAt(uri)))
    for (const [index, model] of models.entries()) {
      const [changedAt = null, known] = [changes[index], this.#checks.get(model.uri)]
      if (changedAt === null) faults.set(model.uri, notStored)
      else if (known?.changedAt === changedAt) checks.set(model.uri, known)
      else checks.set(model.uri, { model, changedAt, fault: null, turn: known === undefined ? 0 : -1 })
    }
    const due = [...checks.values()].toSorted((a, b) => a.turn - b.turn).slice(0, checkedPerCall)
    await Promise.all(
      due.map(async (check) => Object.assign(check, { fault: await this.faultOf(check.model), turn })),
    )
    this.#checks = checks
    for (const [uri, { fault }] of checks) if (fault !== null) faults.set(uri, fault)
    return faults
  }

  async #findFaultDespiteOutage(model: Version): Promise<string | null> {
    if (this.#outages === undefined) return this.faultOf(model)
    const { clock, probe, isLoaded } = this.#outages
    const state = (await probe?.check()) ?? 'ok'
    if (!isLoaded(model)) {
      if (state === 'ok') return this.faultOf(model)
      throw new AppError('STORE_UNAVAILABLE', 'the artifact store is unreachable', {
        details: { reason: state },
      })
    }
    if (state !== 'ok') return null
    // The outage may have begun since the probe's last read.
    return (await within(storeWaitMs, this.faultOf(model), clock).catch(() => null)) ?? null
  }

  async #changedAt(uri: string): Promise<number | null> {
    try {
      const { store, key } = locate(uri, this.#artifacts)
      // Folders of an object store have no time, so their versions are only checked in turn.
      if (isObjectStore(this.#artifacts.root)) return 0
      return (await store.head(key))?.modifiedAt ?? null
    } catch {
      return null
    }
  }
}
