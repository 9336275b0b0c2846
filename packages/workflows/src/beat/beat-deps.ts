import type { Topology } from '@celeriac/broker'
import type { Broker, Clock, Store } from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'
import type { PassDeps } from '@celeriac/runtime'
import type { Admission } from '../runs/admission.ts'
import type { BeatMetrics } from './metrics.ts'

export interface BeatDeps extends PassDeps {
  readonly store: Store
  readonly broker: Broker
  /** Scheduled plain tasks go here. @default `broker` */
  readonly taskBroker?: Broker
  /** Throws if no worker can ever get a call of this queue. */
  readonly checkTaskQueue?: ((queue: string) => void) | undefined
  readonly topology: Topology
  readonly algorithms: AlgorithmCatalog
  readonly clock: Clock
  readonly hasTeams?: () => boolean
  readonly refreshFile?: (datasetId: number) => Promise<void>
  readonly metrics: BeatMetrics
  readonly admission: Pick<Admission, 'gate' | 'kick'>
  /** Name of the scheduler: origin of the messages. */
  readonly name: string
}

/** What one look at the entries did. */
export interface Look {
  /** Firings stored. */
  readonly fired: number
  /** Entries that could not be fired, by a defect. */
  readonly failed: number
  /** Entries that were due, fired or not. */
  readonly due: number
  /** How long nothing else is due, by the database's clock; null: for ever. Milliseconds. */
  readonly nextDueInMs: number | null
}
