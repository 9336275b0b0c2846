import { createLogger, gatheredLines, writeJsonOnly, type Logger, type LogLevel } from '@celeriac/runtime'
import { plainLines } from './plain-log.ts'

/** Logs of commands go to standard error: standard output is for results. By default, only a terminal gets plain lines. */
export function processLogger(service: string, level: LogLevel, isJsonOnly = false, isPlain = false): Logger {
  process.stderr.off('error', loseLine).on('error', loseLine)
  const destination =
    isPlain || (process.stderr.isTTY && !isJsonOnly)
      ? plainLines((text) => process.stderr.write(text), ['debug', 'trace'].includes(level))
      : gatheredLines(process.stderr)
  return createLogger({ service, level, destination })
}

/** Other commands end when nobody reads their output any more. A service goes on. */
export function serviceLogger(
  service: string,
  level: LogLevel,
  isJsonOnly: boolean,
  isPlain = false,
): Logger {
  process.stdout.removeAllListeners('error').on('error', loseLine)
  if (isJsonOnly) writeJsonOnly(service)
  return processLogger(service, level, isJsonOnly, isPlain)
}

/** The reader of the log, a terminal or a `tee`, may end by the same signal. The service still has its work to finish. */
const loseLine = (): void => {}
