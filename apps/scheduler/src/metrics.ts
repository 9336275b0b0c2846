import { brokerMetricTable } from '@celeriac/broker'
import {
  clockMetricTable,
  diskMetricTable,
  serviceMetricTable,
  type MetricDefinition,
} from '@celeriac/runtime'
import { storeMetricTable } from '@celeriac/store'
import { accountMetricTable } from './accounts/metrics.ts'
import { beatMetricTable } from './schedules/metrics.ts'
import { engineMetricTable } from './engine/metrics.ts'
import { retentionMetricTable } from './housekeeping/retention-metrics.ts'
import { notificationMetricTable } from './notifications/metrics.ts'
import { httpMetricTable } from './http/metrics.ts'
import { platformMetricTable } from './platform-metrics.ts'
import { poolMetricTable } from './pools/metrics.ts'
import { limitMetricTable, waitingMetricTable } from './models/predict/limit-metrics.ts'
import { gatewayMetricTable } from './models/predict/metrics.ts'
import { scoreMetricTable } from './models/drift/score-metrics.ts'

/** All that a scheduler reports, beside Node's process metrics. */
export const schedulerMetrics: readonly MetricDefinition[] = [
  engineMetricTable,
  beatMetricTable,
  platformMetricTable,
  poolMetricTable,
  retentionMetricTable,
  notificationMetricTable,
  httpMetricTable,
  accountMetricTable,
  gatewayMetricTable,
  limitMetricTable,
  waitingMetricTable,
  scoreMetricTable,
  storeMetricTable,
  brokerMetricTable,
  serviceMetricTable,
  clockMetricTable,
  diskMetricTable,
].flatMap((table) => Object.values(table))
