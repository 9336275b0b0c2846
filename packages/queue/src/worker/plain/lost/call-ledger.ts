import { z } from 'zod'

export const tickMs = 5_000
/** Celery's heartbeat lets a worker pause for two minutes too. A worker with the same name is most likely a replacement. */
export const silenceMs = { any: 120_000, sameName: 20_000 }

export const keptCallSchema = z.object({
  id: z.string(),
  worker: z.string(),
  startedAt: z.number(),
  message: z.string(),
})

export type KeptCall = z.infer<typeof keptCallSchema>

/** A call's key is unique across workers. */
export interface CallAddress {
  readonly key: string
  readonly queue: string
}

export type FailCall = (call: KeptCall, queue: string) => Promise<void>

/** Keeps a worker's running calls where the other workers find them. A method that has rejected is called again. */
export interface CallLedger {
  /** A running call must be written again after this time. */
  readonly renewAfterMs: number
  /** A larger body is not kept. */
  readonly maxBodyBytes: number
  write(address: CallAddress, call: KeptCall): Promise<void>
  remove(address: CallAddress): Promise<void>
  /** Shows that this worker is alive. It is called once per tick, with the queues of its kept calls. */
  beat(queues: ReadonlySet<string>): Promise<void>
  /** Fails and removes the calls of silent workers. It is called once per tick. */
  sweep(queues: readonly string[], fail: FailCall): Promise<void>
  close?(): Promise<void>
}
