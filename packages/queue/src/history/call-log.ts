import { historyLimits, type HistoryLog, type HistoryLogLine } from '@celeriac/contracts/task-messages'
import type { Logger } from '@celeriac/runtime'

/** Python has masked this progress, or this line of the log, of a running call. */
export interface CallOutput {
  readonly id: string
  readonly retries: number
  readonly progress?: string | undefined
  readonly line?: HistoryLogLine | undefined
}

/** The latest records that a running call has logged. */
export class CallLog {
  #count = 0
  #characters = 0
  readonly #lines: HistoryLogLine[] = []

  add(line: HistoryLogLine): void {
    this.#count += 1
    this.#characters += line.text.length
    this.#lines.push(line)
    while (this.#lines.length > historyLimits.logLines || this.#characters > historyLimits.logCharacters)
      this.#characters -= this.#lines.shift()?.text.length ?? 0
  }

  describe(): HistoryLog {
    return { count: this.#count, lines: [...this.#lines] }
  }
}

const levelNames = { debug: 'DEBUG', info: 'INFO', warn: 'WARNING', error: 'ERROR' } as const

/** Gives a logger that also passes each record of its level to `onRecord`. */
export function tapLogger(
  logger: Logger,
  onRecord: (level: string, fields: unknown, message: unknown) => void,
): Logger {
  const tapped = Object.create(logger) as Record<string, unknown>
  for (const level of ['debug', 'info', 'warn', 'error'] as const)
    tapped[level] = function (this: Logger, ...given: unknown[]): void {
      Reflect.apply(logger[level], this, given)
      const [fields, message] = typeof given[0] === 'string' ? [{}, given[0]] : given
      if (logger.isLevelEnabled(level)) onRecord(levelNames[level], fields, message)
    }
  return tapped as unknown as Logger
}
