import type { JsonObject } from '@celeriac/core'
import { z } from 'zod'
import type { Consumers } from '../consumers.ts'
import type { TaskApp } from '../plain/app/task-app.ts'
import type { Heartbeat } from './heartbeat.ts'
import type { QueuePauses } from './queue-pauses.ts'
import type { ControlCommand } from './remote-control.ts'
import type { WorkerNode } from './worker-node.ts'

export type Commands = Readonly<Record<string, ControlCommand>>

/** What a node offers to remote control. */
export interface ControlledNode extends WorkerNode {
  readonly consumers: Consumers
  readonly heartbeat: Heartbeat
  readonly pauses: QueuePauses
  readonly app: TaskApp | undefined
  readonly startedAt: number
  /** The worker is to stop as if told by a signal. */
  readonly shutDown: () => void
}

export const ok = (text: string): JsonObject => ({ ok: text })
export const nok = (text: string): JsonObject => ({ error: text })

export const idsSchema = z
  .union([z.string().min(1), z.array(z.string().min(1))])
  .transform((ids) => [ids].flat())
/** A flag is true as Python means it, because Flower sends 1 and 0. */
export const flag = z
  .union([z.boolean(), z.number()])
  .nullish()
  .transform((value) => Boolean(value))
