import type { ArtifactLayout } from '@celeriac/artifacts'
import type { Topology } from '@celeriac/broker'
import type { Broker, ExecutorStanding, Store } from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'
import type { WorkerInfo, ExplainView } from '@celeriac/engine'
import type {
  ModelHealth,
  ModelAddress,
  PredictService,
  ScoreWatch,
  ModelMemory,
  PredictionCounts,
} from '@celeriac/serving'
import type { Admission, DocumentChecks, Intake } from '@celeriac/workflows'
import type { Accounts } from '../accounts/accounts.ts'
import type { Retention } from '../housekeeping/retention.ts'
import type { Notifier } from '../notifications/notifier.ts'
import type { LiveFeed } from '../live/live-feed.ts'
import type { TransportDeps } from '../http/transport.ts'
import type { Readiness } from './readiness.ts'

/** Prometheus text and its content type. */
export interface MetricsSource {
  readonly contentType: string
  metrics(): Promise<string>
}

/** What the HTTP interface is built on. All of it is owned, started and stopped by the composition root. */
export interface ApiDeps extends TransportDeps {
  readonly store: Store
  readonly broker: Broker
  readonly topology: Topology
  /** Without it, the partitions are those of the fixed topology. */
  readonly servedPartitions?: () => readonly number[]
  readonly algorithms: AlgorithmCatalog
  readonly artifacts: ArtifactLayout
  /** Who calls, and what is known of those who may. */
  readonly accounts: Accounts
  readonly version: string
  /** Routes that change something get the id of their request, for the logs. */
  readonly requestId?: string | undefined
  /** Changes of runs as they happen. */
  readonly live: Pick<LiveFeed, 'watch'>
  readonly workers: () => readonly WorkerInfo[]
  readonly readiness: () => Promise<Readiness>
  /** Whether new work may be taken now. */
  readonly intake: Pick<Intake, 'take' | 'watch' | 'require'>
  /** What explanations need to know beside the stored facts. */
  readonly explain: ExplainView
  /** The engine's view of the pools. Without it they are listed without their work. */
  readonly pools?: {
    readonly standings: () => readonly ExecutorStanding[] | null
    readonly refresh: () => Promise<void>
  }
  /** What lets runs through to the engine. */
  readonly admission: Pick<Admission, 'gate' | 'kick'>
  readonly metrics: MetricsSource
  readonly retention: Pick<Retention, 'policy' | 'state' | 'preview' | 'startNow'>
  readonly notifier: Pick<Notifier, 'targets' | 'test'>
  /** Without it nothing serves predictions, and their routes answer PREDICT_SHED. */
  readonly predictions?: PredictService
  /** Tells whether a worker serves a model. Without it every model counts as served. */
  readonly modelHealth?: Pick<ModelHealth, 'isServed' | 'require' | 'findFaults'>
  /** What became of predictions, by version. */
  readonly predictionCounts?: Pick<PredictionCounts, 'of'>
  /** The scores that callers of predictions got. */
  readonly scores?: Pick<ScoreWatch, 'of' | 'writerOf'>
  /** What predict workers have in memory. */
  readonly modelMemory?: Pick<ModelMemory, 'load' | 'unload'>
  /** What `/invocations` means when the request does not say. */
  readonly invocationsModel?: ModelAddress
  /** To be called when a model's aliases, traffic or versions have changed, once that is in the database. */
  readonly modelChanged?: (name: string) => void
  /** Checks large DAG documents in a thread. Without it they are checked in the event loop, and other requests wait. */
  readonly documents?: DocumentChecks
  /** Largest data set file. Default 4 GiB. */
  readonly maxDatasetBytes?: number
  /** Largest uploaded model. Default 1 GiB. */
  readonly maxModelBytes?: number
  /** Origins whose pages may use the API, or `*`. Default: none. */
  readonly corsOrigins?: readonly string[]
  /** Whether `X-Forwarded-For` comes from a proxy of ours. Default: no. */
  readonly isBehindProxy?: boolean
  /** Whether train and predict of the articles' system answer as it did: JSON inside of JSON. Default: no. */
  readonly isArticlesJsonDouble?: boolean
}
