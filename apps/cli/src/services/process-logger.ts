import { createLogger, gatheredLines, type Logger, type LogLevel } from '@celeriac/runtime'

/** Logs of commands go to standard error: standard output is for results. */
export function processLogger(service: string, level: LogLevel): Logger {
  process.stderr.off('error', loseLine).on('error', loseLine)
  return createLogger({ service, level, destination: gatheredLines(process.stderr) })
}

/** The reader of the log, a terminal or a `tee`, may end by the same signal. The service still has its work to finish. */
const loseLine = (): void => {}
