/**
 * Logs answered predictions without ever making one wait:
 *
 *   answer ──▶ open batch of its model and day ──▶ sealed each minute, or at 8 MiB ──▶ one file
 *
 * All batches share one limit, beyond which rows are dropped and counted. A batch keeps its file name, so a write that is
 * repeated after a failure stores no row twice.
 */
import type { ArtifactStore } from '@celeriac/artifacts'
import { isAppError, type Clock, type PredictionLogSettings } from '@celeriac/core'
import { Loop, within, type Logger, type MetricsOf, type MetricsRegistry } from '@celeriac/runtime'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import type { PredictionLogPort, ServedPrediction } from '../gateway/predict-service.ts'
import { dayMs, encodeLine, isSampled, nameLogFile, readKey } from './log-files.ts'
import type { LogSpace } from './log-space.ts'
import { logMetricTable } from './metrics.ts'

export interface PredictionLogDeps {
  /** Answers from memory. */
  readonly settingsOf: (name: string) => PredictionLogSettings | undefined
  readonly files: Pick<ArtifactStore, 'put'>
  readonly space: Pick<LogSpace, 'reserve'>
  readonly clock: Clock
  readonly logger: Pick<Logger, 'warn'>
  readonly metrics: MetricsRegistry
}

interface Batch {
  readonly model: string
  readonly file: string
  readonly day: number
  /** Lines move here from `text`, so that the garbage collector need not visit them. */
  readonly chunks: Buffer[]
  text: string
  rows: number
  bytes: number
}

const mib = 1024 ** 2
const limits = { buffer: 32 * mib, open: 8 * mib, row: mib, text: 32_768 }
const flushEveryMs = 60_000
const stopPatienceMs = 5_000
const compress = promisify(gzip)

export class PredictionLog implements PredictionLogPort {
  readonly #deps: PredictionLogDeps
  readonly #metrics: MetricsOf<typeof logMetricTable>
  readonly #loop = new Loop()
  readonly #open = new Map<string, Batch>()
  /** Open and sealed batches, oldest first. */
  readonly #unwritten = new Set<Batch>()
  readonly #inputNames = new WeakMap<PredictionLogSettings, ReadonlySet<string>>()
  #answered: (readonly [ServedPrediction, PredictionLogSettings])[] = []
  #bytes = 0
  #openBytes = 0
  #writing: Promise<void> = Promise.resolve()
  #isWriteQueued = false

  constructor(deps: PredictionLogDeps) {
    this.#deps = deps
    this.#metrics = deps.metrics.register(logMetricTable)
    deps.metrics.onExpose(() => {
      this.#encodeAnswered()
      this.#metrics.bufferedBytes.set(this.#bytes)
      this.#metrics.bufferedRows.set([...this.#unwritten].reduce((sum, { rows }) => sum + rows, 0))
    })
  }

  start(): void {
    this.#loop.start(this.#deps.clock, flushEveryMs, () => {
      void this.flush()
      return flushEveryMs
    })
  }

  async stop(): Promise<void> {
    await this.#loop.stop()
    await within(stopPatienceMs, this.flush(), this.#deps.clock)
    for (const batch of this.#unwritten) {
      this.#deps.logger.warn(
        { model: batch.model, rows: batch.rows },
        'predictions not logged before the stop',
      )
      this.#settle(batch, 'dropped')
    }
  }

  keyOf(name: string): string | null {
    // Callers still send the key after the log is turned off.
    return this.#deps.settingsOf(name)?.key ?? null
  }

  append(served: ServedPrediction): void {
    const settings = this.#deps.settingsOf(served.model.name)
    if (settings?.isOn !== true) return
    if (this.#answered.push([served, settings]) === 1) setImmediate(() => this.#encodeAnswered())
  }

  /** Tries once to write all rows that were appended so far. Never rejects. */
  flush(): Promise<void> {
    this.#encodeAnswered()
    this.#open.clear()
    this.#openBytes = 0
    if (!this.#isWriteQueued) this.#writing = this.#writing.then(() => this.#writeSealed())
    this.#isWriteQueued = true
    return this.#writing
  }

  #encodeAnswered(): void {
    const answered = this.#answered
    this.#answered = []
    for (const [served, settings] of answered) {
      this.#encode(served, settings)
      if (this.#openBytes >= limits.open) void this.flush()
    }
  }

  #encode(served: ServedPrediction, settings: PredictionLogSettings): void {
    const { name: model, version } = served.model
    const time = this.#deps.clock.now()
    const names = this.#inputNames.get(settings) ?? new Set(settings.inputs)
    this.#inputNames.set(settings, names)
    let [buffered, unsampled, keyless] = [0, 0, 0]
    try {
      for (const [row, prediction] of served.predictions.entries()) {
        const given = readKey(served.keys?.[row])
        if (given === null && settings.key !== null) keyless++
        const key = given ?? `${served.requestId}:${row}`
        if (!isSampled(key, settings)) {
          unsampled++
          continue
        }
        // An explanation would reveal inputs that were not named.
        const answer = 'explanation' in prediction ? { ...prediction, explanation: undefined } : prediction
        const inputs = names.size === 0 ? undefined : pickInputs(served, row, names)
        if (this.#tryBuffer(model, time, encodeLine({ key, time, version, answer, inputs }))) buffered++
      }
    } catch {
      // The error's text could quote a row.
      this.#deps.logger.warn({ model }, 'a prediction could not be encoded for the log')
    }
    const dropped = served.predictions.length - buffered - unsampled
    if (dropped > 0) this.#metrics.rows.inc({ model, outcome: 'dropped' }, dropped)
    if (unsampled > 0) this.#metrics.rows.inc({ model, outcome: 'unsampled' }, unsampled)
    if (keyless > 0) this.#metrics.keyless.inc({ model }, keyless)
  }

  #tryBuffer(model: string, time: number, line: string): boolean {
    const bytes = Buffer.byteLength(line)
    if (bytes > limits.row || this.#bytes + bytes > limits.buffer) return false
    const day = Math.floor(time / dayMs)
    let batch = this.#open.get(model)
    if (batch?.day !== day) {
      batch = { model, day, file: nameLogFile(model, time), chunks: [], text: '', rows: 0, bytes: 0 }
      this.#open.set(model, batch)
      this.#unwritten.add(batch)
    }
    batch.text += line
    if (batch.text.length >= limits.text) {
      batch.chunks.push(Buffer.from(batch.text))
      batch.text = ''
    }
    batch.rows++
    batch.bytes += bytes
    this.#bytes += bytes
    this.#openBytes += bytes
    return true
  }

  async #writeSealed(): Promise<void> {
    const { files, space, logger } = this.#deps
    this.#isWriteQueued = false
    const failed = new Set<string>()
    for (const batch of this.#unwritten) {
      if (this.#open.get(batch.model) === batch || failed.has(batch.model)) continue
      try {
        const content = await compress(Buffer.concat([...batch.chunks, Buffer.from(batch.text)]), {
          level: 1,
        })
        await space.reserve(content.length)
        await files.put(batch.file, content)
        this.#settle(batch, 'logged')
      } catch (err) {
        logger.warn({ err, model: batch.model, rows: batch.rows }, 'predictions not written to the log')
        if (isAppError(err) && err.code === 'STORE_FULL') this.#settle(batch, 'dropped')
        else failed.add(batch.model)
      }
    }
  }

  #settle(batch: Batch, outcome: 'logged' | 'dropped'): void {
    if (!this.#unwritten.delete(batch)) return
    this.#bytes -= batch.bytes
    this.#metrics.rows.inc({ model: batch.model, outcome }, batch.rows)
  }
}

function pickInputs(
  { signature, rows, texts }: ServedPrediction,
  row: number,
  names: ReadonlySet<string>,
): object {
  const cells = rows[row] ?? (JSON.parse(texts?.[row] ?? '[]') as unknown[])
  const picked: Record<string, unknown> = {}
  signature.inputs.forEach(({ name }, at) => {
    if (names.has(name)) picked[name] = cells[at]
  })
  return picked
}
