import type { Instant } from '../encoding/json.ts'
import type { PauseTarget, WorkerPause } from '../placement/worker-pause.ts'

/** Records that workers of an executor have declared resources. */
export interface ResourceDeclaration {
  readonly executor: string
  /** When such a worker was last heard. */
  readonly declaredAt: Instant
  /** Whether any of them has ever declared GPUs or labels. */
  readonly hasGpusOrLabels: boolean
}

/** Lets a scheduler that has just started know about workers that are down or paused. */
export interface PlacementStore {
  listResourceDeclarations(): Promise<readonly ResourceDeclaration[]>
  /** Merges it with the stored one: the time never goes back, and the flag is never cleared. */
  saveResourceDeclaration(declaration: ResourceDeclaration): Promise<void>
  listWorkerPauses(): Promise<readonly WorkerPause[]>
  /** An existing pause keeps its author and time, and takes the reason if one is given. */
  saveWorkerPause(pause: WorkerPause): Promise<void>
  /** Returns whether there was such a pause. */
  deleteWorkerPause(target: PauseTarget): Promise<boolean>
}
