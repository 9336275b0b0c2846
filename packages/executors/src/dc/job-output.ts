import { isObjectStore } from '@celeriac/artifacts'
import { messageOf } from '@celeriac/core'
import type { JobContext } from './job-context.ts'
import { isAway } from './waiting.ts'

/** Ray sends the whole log for each read. Resting this many times as long as a read took bounds the cost of that. */
const restFactor = 10
const maxLineChars = 500
/** A job may print faster than it is read, and its state has to be looked at in between. */
const maxFinalReads = 1_000
const chunksPerRead = 16
/** A log in an object store has received its lines after this long. */
const uploadMs = 10_000

/** Copies what a job prints into the log of its attempt. Output that cannot be read never fails the attempt. */
export class JobOutputCopy {
  readonly #context: JobContext
  readonly #jobId: string
  #offset: number | null = null
  #storedOffset = 0
  #checkpoint = { offset: 0, at: Number.NEGATIVE_INFINITY }
  #restUntil = 0
  #tail = ''
  #hasComplained = false

  constructor(context: JobContext, jobId: string) {
    this.#context = context
    this.#jobId = jobId
  }

  get lastLine(): string {
    return this.#tail.trimEnd().split('\n').at(-1) ?? ''
  }

  async copySome(): Promise<void> {
    const { clock } = this.#context
    const since = clock.now()
    if (since < this.#restUntil) return
    await this.#read().catch((error: unknown) => {
      if (!isAway(error)) this.#complain(error)
    })
    this.#restUntil = since + (clock.now() - since) * restFactor
  }

  async copyRest(): Promise<void> {
    try {
      for (let reads = 0; reads < maxFinalReads; reads++) if (!(await this.#read())) return
    } catch (error) {
      this.#complain(error)
    }
  }

  /** What the job of a stage has printed outside of its attempts, which may say why it ended. */
  async copyJobOutput(): Promise<void> {
    try {
      this.#write((await this.#context.driver.logs(this.#jobId, 0)).text)
    } catch (error) {
      this.#complain(error)
    }
  }

  async #read(): Promise<boolean> {
    const { record, attempt, clock } = this.#context
    // A later attempt has a log of its own, which gets the output from its beginning.
    const key = `${attempt.attempt} ${this.#jobId} `
    if (this.#offset === null) {
      const stored = await record.folder.read('log_offset')
      this.#offset = stored?.startsWith(key) === true ? Number(stored.slice(key.length)) : 0
      this.#storedOffset = this.#offset
      this.#checkpoint = { offset: this.#offset, at: clock.now() }
    }
    // The offset is stored late, so that a worker's death repeats lines rather than loses them.
    const { offset: copied, at } = this.#checkpoint
    if (
      copied !== this.#storedOffset &&
      (!isObjectStore(attempt.outputPrefix) || clock.now() - at >= uploadMs)
    ) {
      await record.folder.write('log_offset', key + copied)
      this.#storedOffset = copied
    }
    const from = this.#offset
    const { text, offset } = await this.#readFrom(from)
    this.#offset = offset
    if (this.#checkpoint.offset === this.#storedOffset) this.#checkpoint = { offset, at: clock.now() }
    this.#write(text)
    return offset > from
  }

  /** A stage stores the output of each attempt in numbered chunks, which may end within a character. */
  async #readFrom(offset: number): Promise<{ readonly text: string | Buffer; readonly offset: number }> {
    const { driver, record } = this.#context
    if (!record.isStaged) return driver.logs(this.#jobId, offset)
    const chunks: Buffer[] = []
    while (chunks.length < chunksPerRead) {
      const chunk = await record.folder.readBytes(`output.${offset + chunks.length}`)
      if (chunk === null) break
      chunks.push(chunk)
    }
    return { text: Buffer.concat(chunks), offset: offset + chunks.length }
  }

  #write(text: string | Buffer): void {
    this.#context.job.write('stdout', text)
    this.#tail = (this.#tail + text.toString()).slice(-maxLineChars)
  }

  #complain(error: unknown): void {
    if (!this.#hasComplained) this.#context.job.note(`output of the job is missing: ${messageOf(error)}`)
    this.#hasComplained = true
  }
}
