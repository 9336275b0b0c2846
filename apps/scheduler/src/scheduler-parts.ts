import type { ArtifactLayout } from '@celeriac/artifacts'
import type { Topology } from '@celeriac/broker'
import type {
  AttentionStore,
  Broker,
  CodeRole,
  Role,
  Store,
  TaskHistoryStore,
  WorkerGroup,
} from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'
import type { HttpServerOptions, Logger, MetricsRegistry, SteadyClock } from '@celeriac/runtime'
import type { RunLimits, TableViewMode } from '@celeriac/workflows'
import type { FrontDoor } from './front-door.ts'
import type { RetentionPolicy } from './housekeeping/retention-policy.ts'
import type { NotificationSettings } from './notifications/settings.ts'

/** The stores, brokers and settings that a scheduler is started with. */
export interface SchedulerParts extends Partial<Omit<FrontDoor, 'publicUrl'>> {
  readonly store: Store
  readonly broker: Broker
  /** Retention applies to it even while nothing is recorded. Default: none. */
  readonly history?: TaskHistoryStore
  /** Without it, `GET /attention` reports what the database holds as unknown. */
  readonly attentionStore?: AttentionStore
  /** Whether calls of plain tasks are recorded in `history`. Default: yes. */
  readonly isHistoryOn?: boolean
  /** The broker of plain tasks, if that is not `broker`. The scheduler opens and closes it. */
  readonly taskBrokerUrl?: string | null
  readonly topology: Topology
  readonly algorithms: AlgorithmCatalog
  readonly artifacts: ArtifactLayout
  readonly logger: Logger
  readonly clock: SteadyClock
  readonly retention: RetentionPolicy
  /** Without them there are no targets. */
  readonly notifications?: NotificationSettings
  readonly metrics: MetricsRegistry
  readonly http: Pick<HttpServerOptions, 'host' | 'port' | 'early'>
  readonly limits: RunLimits
  /** Workers that an autoscaler starts on demand. Default: none. */
  readonly workerGroups?: readonly WorkerGroup[]
  /** Default: auto. */
  readonly tableViews?: TableViewMode
  /** Below it the artifact store counts as full; 0: it is not watched. */
  readonly minFreeBytes: number
  /** The configured admin token. */
  readonly token: string
  /** Whether anybody may make an account. */
  readonly isRegistrationOpen: boolean
  /** Role of those who do. */
  readonly registeredRole: Role
  /** The least role that may submit code. Default: admin. */
  readonly codeRole?: CodeRole
  /** Whether train and predict of the articles' system answer JSON inside of JSON. */
  readonly isArticlesJsonDouble: boolean
  /** Origins whose pages may use the API, or `*`. */
  readonly corsOrigins: readonly string[]
  /** Whether `X-Forwarded-For` comes from a proxy of ours. */
  readonly isBehindProxy: boolean
  /** The model that `/invocations` means: `name`, `name/version` or `name@alias`. Default: none. */
  readonly invocationsModel?: string | null
  readonly version: string
  /** A worker starts in this process after the scheduler: it is ready when the worker is. Default: no. */
  readonly hasWorker?: boolean
  /** Default: whether a worker consumes the queue of `dc`. An embedded worker does that even without a platform. */
  readonly hasComputePlatform?: boolean
  /** Throws if no worker can ever get a call of this queue. */
  readonly checkTaskQueue?: ((queue: string) => void) | undefined
  /** The data directory, if the database is embedded. Only then can data sets be linked to files. */
  readonly embeddedDataDir?: string | undefined
  /** It serves one command, perhaps without the installation's settings, so it fires no schedules and deletes nothing. */
  readonly isOnDemand?: boolean
}
