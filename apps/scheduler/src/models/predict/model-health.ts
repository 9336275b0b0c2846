import { AppError, type ModelVersionRecord } from '@celeriac/core'
import { pathOf, type ArtifactLayout } from '@celeriac/runtime'
import { access } from 'node:fs/promises'
import { join } from 'node:path'
import { readSidecar } from '../../read-sidecar.ts'
import { findDeploymentFiles } from '../registry/deployment-archive.ts'
import { noWorker } from './call-errors.ts'
import type { WorkerPresence } from './worker-presence.ts'

type Version = Pick<ModelVersionRecord, 'name' | 'version' | 'uri'>

/** Whether predictions can be had, before anybody asks for one: somebody must score, and find the files of the model. */
export class ModelHealth {
  readonly #workers: Pick<WorkerPresence, 'isServed'>
  readonly #artifacts: Pick<ArtifactLayout, 'root'>

  constructor(deps: {
    readonly workers: Pick<WorkerPresence, 'isServed'>
    readonly artifacts: Pick<ArtifactLayout, 'root'>
  }) {
    this.#workers = deps.workers
    this.#artifacts = deps.artifacts
  }

  /** Whether a worker takes predictions. */
  async isServed(): Promise<boolean> {
    return this.#workers.isServed()
  }

  /** Throws PREDICT_SHED when no worker takes predictions, TASK_ARTIFACT_NOT_FOUND when it would not find the model. */
  async require(model: Version): Promise<void> {
    const { name, version, uri } = model
    const fault = await this.faultOf(model)
    if (fault !== null)
      throw new AppError('TASK_ARTIFACT_NOT_FOUND', `the model cannot be loaded: ${fault}`, {
        details: { name, version, uri },
      })
    if (!(await this.isServed())) throw noWorker()
  }

  /** What keeps workers from loading a version; null when all of its files are there. */
  async faultOf(model: Version): Promise<string | null> {
    try {
      const files = await findDeploymentFiles(model, this.#artifacts)
      await access(join(pathOf(model.uri), '..', '_committed.json'))
      // Deployments of earlier releases do not list them.
      const { files: listed = [] } = await readSidecar(model.uri, this.#artifacts)
      const found = new Set<unknown>(files.map(({ name }) => name))
      const missing = (listed as readonly unknown[]).filter((name) => !found.has(name))
      return missing.length === 0 ? null : `${missing.join(', ')} is missing`
    } catch {
      return 'its files are not in the artifact store'
    }
  }
}
