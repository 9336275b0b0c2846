import { type ArtifactLayout, readSidecar } from '@celeriac/artifacts'
import { modelSignatureSchema, type ModelSignature } from '@celeriac/contracts'
import { AppError, type ModelVersionRecord } from '@celeriac/core'
import { RecentMap } from '@celeriac/runtime'
import { hasInputHistograms, readInputHistograms, type WatchedSignature } from '../drift/input-histograms.ts'

const mostKept = 1_000

/**
 * What rows of a version must be like. Registered with the version; one that was too long for a message is in the
 * deployment's sidecar. Versions never change, so it is read once.
 */
export class Signatures {
  readonly #artifacts: Pick<ArtifactLayout, 'root'>
  readonly #kept = new RecentMap<string, WatchedSignature | Promise<WatchedSignature>>(mostKept)

  constructor(artifacts: Pick<ArtifactLayout, 'root'>) {
    this.#artifacts = artifacts
  }

  /** The signature, or a promise of it when it must be read: rejects with TASK_ARTIFACT_NOT_FOUND. */
  of(model: ModelVersionRecord): WatchedSignature | Promise<WatchedSignature> {
    const key = `${model.name}\n${model.version}\n${model.uri}`
    const kept = this.#kept.get(key)
    if (kept !== undefined) return kept
    const registered = modelSignatureSchema.safeParse(model.deployment['signature'])
    if (registered.success && !hasInputHistograms(model)) return this.#keep(key, registered.data)
    const reading = this.#load(model, registered.data)
    void this.#keep(key, reading)
    // What cannot be read now may be readable later.
    reading.then(
      (signature) => this.#keep(key, signature),
      () => this.#kept.delete(key),
    )
    return reading
  }

  #keep<S extends WatchedSignature | Promise<WatchedSignature>>(key: string, signature: S): S {
    this.#kept.set(key, signature)
    return signature
  }

  async #load(model: ModelVersionRecord, registered: ModelSignature | undefined): Promise<WatchedSignature> {
    const signature = registered ?? (await this.#read(model))
    const histograms = await readInputHistograms(model, this.#artifacts)
    return histograms.length === 0 ? signature : { ...signature, histograms }
  }

  async #read({ name, version, uri }: ModelVersionRecord): Promise<ModelSignature> {
    try {
      return modelSignatureSchema.parse((await readSidecar(uri, this.#artifacts))['signature'])
    } catch (cause) {
      throw new AppError('TASK_ARTIFACT_NOT_FOUND', "the model's signature cannot be read", {
        cause,
        details: { name, version, uri },
      })
    }
  }
}
