import { isAppError, messageOf, type Clock, type LogLine } from '@celeriac/core'
import { defaultLogLimits, LogBudget, type PoolChild } from '@celeriac/python-pool'
import { RecentMap } from '@celeriac/runtime'

const mostVersions = 200
const mostLines = 1_000
/** A whole log must fit into one message. */
const mostBytes = 200_000
const longestNote = 4_000
const outputLimits = { ...defaultLogLimits, attemptBytes: Infinity, linesPerSecond: 200, burstLines: 5_000 }

/** Keeps the latest output and events of each version in memory, because a predict worker may not write to the store. */
export class VersionLogs {
  readonly #clock: Clock
  readonly #mask: (text: string) => string
  readonly #logs = new RecentMap<string, { readonly lines: LogLine[]; bytes: number }>(mostVersions)

  constructor(clock: Clock, mask: (text: string) => string) {
    this.#clock = clock
    this.#mask = mask
  }

  /** Records the output of a process that runs only this version. */
  capture(uri: string, child: Pick<PoolChild, 'onOutput'>): void {
    const budget = new LogBudget(outputLimits, this.#clock)
    child.onOutput = (raw, stream) => {
      for (const line of budget.admit(raw, stream))
        this.#append(uri, { ...line, text: this.#mask(line.text) })
    }
  }

  note(uri: string, event: string, error?: unknown): void {
    const text = error === undefined ? event : `${event}: ${this.describe(error)}`
    this.#append(uri, { at: this.#clock.now(), stream: 'system', text })
  }

  /** The masked cause of an error, in the words of the model's own code where there are any. */
  describe(error: unknown): string {
    const reason = isAppError(error) ? error.details['reason'] : undefined
    return this.#mask(typeof reason === 'string' ? reason : messageOf(error)).slice(0, longestNote)
  }

  read(uri: string): readonly LogLine[] {
    return this.#logs.get(uri)?.lines ?? []
  }

  #append(uri: string, line: LogLine): void {
    const log = this.#logs.get(uri) ?? { lines: [], bytes: 0 }
    this.#logs.set(uri, log)
    log.lines.push(line)
    log.bytes += measure(line)
    while (log.lines.length > mostLines || log.bytes > mostBytes) log.bytes -= measure(log.lines.shift())
  }
}

const measure = (line: LogLine | undefined): number => Buffer.byteLength(JSON.stringify(line))
