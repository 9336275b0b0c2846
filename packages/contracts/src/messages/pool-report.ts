import { jsonBroadcast } from '@celeriac/celery/protocol'
import { isAppError, type Delivery, type Demand, type OutgoingMessage } from '@celeriac/core'
import { z } from 'zod'
import { decodeJson, encodeJson } from './json-body.ts'

const poolReportType = 'celeriac.pools'

/** What a scheduler tells its peers about its part of the pools. Each report replaces the one before. */
export interface PoolReport {
  readonly name: string
  /** The partitions whose runs are counted. */
  readonly partitions: readonly number[]
  readonly demands: readonly Demand[]
  readonly leads: readonly (readonly [key: string, lead: number])[]
  readonly paces: readonly ExecutorPace[]
}

export interface ExecutorPace {
  readonly executor: string
  /** How many very short operators have just ended, and the names of their algorithms. */
  readonly ended: number
  readonly short: readonly string[]
  /** The algorithms whose operators have lately ended within minutes. */
  readonly brief: readonly string[]
  /** The algorithms of the operators that are held. */
  readonly waiting: readonly string[]
}

const count = z.number().int().nonnegative()
const names = z.array(z.string())

const reportSchema = z.object({
  name: z.string().min(1),
  partitions: z.array(count),
  demands: z.array(
    z.object({
      executor: z.string(),
      pool: z.string(),
      team: z.string().optional(),
      kind: z.object({ key: z.string(), slots: count }).nullable(),
      running: count,
      started: count,
      blocked: count.default(0),
      waiting: count,
      claims: z.array(z.object({ runId: z.string(), rank: z.number(), running: count, waiting: count })),
    }),
  ),
  leads: z.array(z.tuple([z.string(), z.number().int()])),
  paces: z.array(
    z.object({ executor: z.string(), ended: count, short: names, brief: names.default([]), waiting: names }),
  ),
})

export const encodePoolReport = (exchange: string, report: PoolReport): OutgoingMessage => ({
  ...jsonBroadcast(exchange),
  type: poolReportType,
  body: encodeJson(report),
})

/** Returns null for other broadcasts, and for a report that cannot be read: the next one comes within a second. */
export function decodePoolReport({ type, body }: Pick<Delivery, 'type' | 'body'>): PoolReport | null {
  if (type !== poolReportType) return null
  try {
    return reportSchema.safeParse(decodeJson(body)).data ?? null
  } catch (error) {
    if (isAppError(error)) return null
    throw error
  }
}
