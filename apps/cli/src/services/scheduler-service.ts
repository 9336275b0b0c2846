import { artifactLayout, artifactRootUrl } from '@celeriac/artifacts'
import { startEarlyServer, type EarlyServer, type Service } from '@celeriac/runtime'
import {
  adminToken,
  resolveFrontDoor,
  retentionPolicyOf,
  startScheduler,
  type AdminToken,
  type RunningScheduler,
  type SchedulerParts,
  type schedulerConfigSchema,
} from '@celeriac/scheduler'
import { runLimitsOf } from '@celeriac/workflows'
import { cliVersion } from '../version.ts'
import { recordScheduler } from './data-directory.ts'
import type { StandaloneConfig } from './standalone-config.ts'
import { createTaskQueueCheck } from './task-queue-check.ts'

export interface Entrance {
  readonly url: string
  readonly token: AdminToken
  /** The state of a separate task broker at the start, as `/readyz` words it. */
  readonly taskBroker: string | null
}

type GivenPart =
  | 'store'
  | 'history'
  | 'attentionStore'
  | 'broker'
  | 'topology'
  | 'algorithms'
  | 'logger'
  | 'clock'
  | 'metrics'
  | 'hasWorker'
  | 'hasComputePlatform'
  | 'isOnDemand'

/** Settings reach a scheduler in this one way, whether it has a process of its own or shares one with a worker. */
export function schedulerService(
  config: Pick<StandaloneConfig, keyof typeof schedulerConfigSchema | 'taskQueues'>,
  parts: Pick<SchedulerParts, GivenPart>,
): Service & { readonly entrance: () => Entrance; readonly earlyServer: Service } {
  const { publicUrl, ...frontDoor } = resolveFrontDoor(config)
  const address = { host: config.httpHost, port: config.httpPort }
  let early: EarlyServer | undefined
  let entrance: Entrance | null = null
  let scheduler: RunningScheduler | null = null
  return {
    name: 'scheduler',
    // Started before store and broker, it answers /healthz while they connect.
    earlyServer: {
      name: 'early-server',
      start: async () => void (early = await startEarlyServer(address, cliVersion)),
      stop: async () => early?.stop(),
    },
    start: async () => {
      // The token is made this late, so that a start that fails has not used up the one time that it is announced.
      const token = await adminToken(config)
      scheduler = await startScheduler({
        ...parts,
        ...frontDoor,
        artifacts: artifactLayout(artifactRootUrl(config)),
        embeddedDataDir: config.databaseUrl === null ? config.dataDir : undefined,
        retention: retentionPolicyOf(config),
        isHistoryOn: config.taskHistory,
        taskBrokerUrl: config.brokerUrl === config.amqpUrl ? null : config.brokerUrl,
        checkTaskQueue: createTaskQueueCheck(config),
        notifications: { ...config, publicUrl },
        http: { ...address, early },
        limits: runLimitsOf(config),
        minFreeBytes: config.minFreeDiskMib * 1_048_576,
        token: token.token,
        isRegistrationOpen: config.registration === 'open',
        registeredRole: config.registrationRole,
        codeRole: config.codeRole,
        workerGroups: config.workerGroups ?? [],
        tableViews: config.tableViews,
        isArticlesJsonDouble: config.compatDoubleJson,
        corsOrigins: config.corsOrigins,
        isBehindProxy: config.trustProxy,
        invocationsModel: config.invocationsModel,
        version: cliVersion,
      })
      entrance = { url: scheduler.url, token, taskBroker: scheduler.checkTaskBroker() }
      await recordScheduler(config, scheduler.url, token.file !== null)
    },
    stop: async () => scheduler?.stop(),
    entrance: () => {
      if (entrance === null) throw new Error('the scheduler has not started')
      return entrance
    },
  }
}
