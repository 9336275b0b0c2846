import { createLogger, gatheredLines, writeJsonOnly, type Logger, type LogLevel } from '@celeriac/runtime'

/** Logs of commands go to standard error: standard output is for results. */
export function processLogger(service: string, level: LogLevel): Logger {
  process.stderr.off('error', loseLine).on('error', loseLine)
  return createLogger({ service, level, destination: gatheredLines(process.stderr) })
}

/** Other commands end when nobody reads their output any more. A service goes on. */
export function serviceLogger(service: string, level: LogLevel, isJsonOnly: boolean): Logger {
  process.stdout.removeAllListeners('error').on('error', loseLine)
  if (isJsonOnly) writeJsonOnly(service)
  return processLogger(service, level)
}

/** The reader of the log, a terminal or a `tee`, may end by the same signal. The service still has its work to finish. */
const loseLine = (): void => {}
