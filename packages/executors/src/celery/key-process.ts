/**
 * The Python process that finds keys, `celeriac/celery_worker/key_process.py`. It says `ready` when it has imported the
 * application, and then answers each `find` with `found` or `failed`, in any order.
 */
import type { Socket } from 'node:net'
import type { TaskFailure } from '@celeriac/celery'
import { messageOf, type Delivery, type JsonObject } from '@celeriac/core'
import { encodeFrame, maxResultFrameBytes } from '@celeriac/python-pool'
import { systemClock, within } from '@celeriac/runtime'
import { z } from 'zod'
import { readFrames } from './frames.ts'
import { spawnPython, type CeleryCommand } from './spawn-python.ts'

const answerSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('found'), id: z.int(), values: z.record(z.string(), z.string()) }),
  z.object({
    type: z.literal('failed'),
    id: z.int(),
    failure: z.custom<TaskFailure>(),
    is_final: z.boolean(),
  }),
])
const frameSchema = z.union([z.object({ type: z.literal('ready') }), answerSchema])

export type KeyAnswer = z.output<typeof answerSchema>

/** Nothing can stop a thread, so the process is killed if a key takes longer. */
const keyTimeoutS = 30
const startTimeoutS = 300

export class KeyProcess {
  /** Resolves with why the process has ended. */
  readonly ended: Promise<string>
  readonly #kill: (reason: string) => void
  readonly #socket: Socket
  readonly #ready: Promise<unknown>
  readonly #asked = new Map<number, (answer: KeyAnswer) => void>()
  #endReason: string | undefined
  #lastId = 0

  constructor(command: CeleryCommand, setup: JsonObject) {
    const { child, ended } = spawnPython(command, 'celery_worker.key_process', setup, ['pipe'])
    this.#kill = (reason) => {
      this.#endReason ??= reason
      child.kill('SIGKILL')
    }
    this.#socket = (child.stdio[3] as Socket).on('error', () => undefined)
    this.ended = ended.then((detail) => (this.#endReason ??= detail))
    void this.ended.then(() => this.#asked.forEach((resolve, id) => resolve(this.#describeEnd(id))))
    const started = new Promise<true>((resolve) => {
      const onFrame = (given: unknown): void => {
        const frame = frameSchema.parse(given)
        if (frame.type === 'ready') resolve(true)
        else this.#asked.get(frame.id)?.(frame)
      }
      readFrames(this.#socket, maxResultFrameBytes, onFrame, (error) => this.#kill(messageOf(error)))
    })
    this.#ready = this.#limit(Promise.race([started, this.ended]), startTimeoutS, 'the import')
  }

  get hasEnded(): boolean {
    return this.#endReason !== undefined
  }

  /** Never rejects. */
  async find(task: string, paths: readonly string[], delivery: Delivery): Promise<KeyAnswer> {
    const id = ++this.#lastId
    await this.#ready
    if (this.hasEnded) return this.#describeEnd(id)
    const { body, contentType, contentEncoding, headers = {} } = delivery
    const message = {
      content_type: contentType,
      content_encoding: contentEncoding,
      headers: { compression: typeof headers['compression'] === 'string' ? headers['compression'] : null },
    }
    const head = encodeFrame({ type: 'find', id, task, paths, message, raw_bytes: body.length })
    this.#socket.write(Buffer.concat([head, body]))
    const answered = new Promise<KeyAnswer>((resolve) => this.#asked.set(id, resolve))
    const answer = await this.#limit(answered, keyTimeoutS, `a key of ${task}`)
    this.#asked.delete(id)
    return answer ?? this.#describeEnd(id)
  }

  async stop(): Promise<void> {
    this.#kill('the worker stops')
    await this.ended
  }

  async #limit<Result>(work: Promise<Result>, seconds: number, name: string): Promise<Result | undefined> {
    const result = await within(seconds * 1_000, work, systemClock)
    if (result === undefined) this.#kill(`${name} has taken more than ${seconds} seconds`)
    return result
  }

  #describeEnd(id: number): KeyAnswer {
    const message = `the process that finds keys has ended: ${this.#endReason}`
    const exception = { exc_type: 'RuntimeError', exc_module: 'builtins', exc_message: [message] }
    return { type: 'failed', id, failure: { exception, traceback: null }, is_final: false }
  }
}
