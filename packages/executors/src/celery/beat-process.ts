/**
 * The Python process that runs the scheduler class, `celeriac/celery_worker/beat_process.py`.
 * - It sends `confirm`, `load` and `save`, and waits for an `answer` to each. Without the lease it gets none, and is killed.
 * - It announces each pause with `sleep`. After `stop`, it finishes its tick, closes the scheduler and exits.
 */
import type { ChildProcess } from 'node:child_process'
import type { Socket } from 'node:net'
import { messageOf, type JsonObject } from '@celeriac/core'
import { encodeFrame, maxResultFrameBytes } from '@celeriac/python-pool'
import { systemClock as clock, within } from '@celeriac/runtime'
import { z } from 'zod'
import { renewalMs, type BeatLease } from './beat-lease.ts'
import { readFrames } from './frames.ts'
import { spawnPython, type CeleryCommand } from './spawn-python.ts'

const frameSchema = z.discriminatedUnion('type', [
  z.object({ type: z.enum(['confirm', 'load']) }),
  z.object({ type: z.literal('save'), times: z.string() }),
  z.object({ type: z.literal('sleep'), seconds: z.number() }),
])

/** The start and each tick may take this long. After that, another worker gets its turn. */
const hangMs = 300_000
const closeMs = 10_000

export class BeatProcess {
  /** Resolves with why the process has ended. */
  readonly ended: Promise<string>
  readonly #process: ChildProcess
  readonly #socket: Socket
  readonly #lease: BeatLease
  #renewedAt = clock.now()
  #hangsAt = clock.now() + hangMs
  #hasTicked = false
  #killReason: string | undefined

  /** Call this just after the lease was taken. */
  constructor(command: CeleryCommand, setup: JsonObject, lease: BeatLease) {
    const { child, ended } = spawnPython(command, 'celery_worker.beat_process', setup, ['pipe'])
    this.#process = child
    this.#lease = lease
    this.#socket = child.stdio[3] as Socket
    this.#socket.on('error', () => undefined)
    this.ended = ended.then((detail) => this.#killReason ?? detail)
    const fail = (error: unknown): void => this.kill(messageOf(error))
    const onFrame = (frame: unknown): void => void this.#answer(frameSchema.parse(frame)).catch(fail)
    readFrames(this.#socket, maxResultFrameBytes, onFrame, fail)
  }

  /** Call this every second. It kills a process that hangs or has lost the lease. */
  async watch(): Promise<void> {
    if (clock.now() > this.#hangsAt) return this.kill(`it has hung for ${hangMs / 60_000} minutes`)
    await this.#renew()
  }

  async stop(): Promise<void> {
    this.#socket.write(encodeFrame({ type: 'stop' }))
    if (this.#hasTicked) await within(closeMs, this.ended, clock)
    this.kill('the worker stops')
    await this.ended
  }

  kill(reason: string): void {
    this.#killReason ??= reason
    this.#process.kill('SIGKILL')
  }

  /** After a gap, another worker may have held the lease and freed it again. The scheduler's memory is then outdated. */
  async #renew(): Promise<boolean> {
    const askedAt = clock.now()
    const answer = this.#lease.renew().catch(() => false)
    const isHeld = (await within(renewalMs, answer, clock)) && clock.now() - this.#renewedAt < renewalMs
    if (isHeld === true) this.#renewedAt = Math.max(this.#renewedAt, askedAt)
    else this.kill('this worker has lost the lease')
    return this.#killReason === undefined
  }

  async #answer(frame: z.output<typeof frameSchema>): Promise<void> {
    this.#hasTicked = true
    this.#hangsAt = clock.now() + hangMs + (frame.type === 'sleep' ? frame.seconds * 1_000 : 0)
    if (frame.type === 'sleep' || !(await this.#renew())) return
    if (frame.type === 'save') await this.#lease.save(frame.times)
    const raw = Buffer.from(frame.type === 'load' ? ((await this.#lease.load()) ?? '{}') : '')
    this.#socket.write(Buffer.concat([encodeFrame({ type: 'answer', raw_bytes: raw.length }), raw]))
  }
}
