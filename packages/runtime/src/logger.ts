import { isAppError } from '@celeriac/core'
import { type DestinationStream, type Logger as PinoLogger, pino, stdSerializers, symbols } from 'pino'
import { hidePasswords } from './config/redaction.ts'
import type { LogLevel } from './log-levels.ts'

/**
 * A logger with bound fields. Messages are constant, lower-case sentences; what varies is a field:
 * `logger.child({ component: 'engine' }).info({ run_id, operator_id, attempt, duration_ms }, 'run finished')`.
 * Field names: component, dag_id, run_id, operator_id, task_id, attempt, queue, partition, worker, duration_ms, err,
 * trace_id.
 */
export type Logger = PinoLogger

export interface LoggerOptions {
  /** The program: `scheduler`, `worker`, `cli`, `standalone`. */
  readonly service: string
  readonly level: LogLevel
  /** Default: standard output, one JSON object per line. */
  readonly destination?: DestinationStream
}

const secretFields = ['token', 'password', 'authorization', 'api_token', 'secret', 'cookie']

/** Errors with their code, details and causes. */
function serializeError(error: unknown): unknown {
  if (!(error instanceof Error)) return error
  const { type, message, stack } = stdSerializers.err(error)
  return { type, message, ...(isAppError(error) ? { code: error.code, details: error.details } : {}), stack }
}

/** A logger that never writes secrets: fields by name, passwords inside of URLs by pattern, wherever in a line. */
export function createLogger(options: LoggerOptions): Logger {
  const logger = pino(
    {
      level: options.level,
      base: { service: options.service, pid: process.pid },
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
      serializers: { err: serializeError },
      hooks: { streamWrite: hidePasswords },
      redact: {
        paths: secretFields.flatMap((field) => [field, `*.${field}`, `*.*.${field}`]),
        censor: '[hidden]',
      },
    },
    options.destination ?? pino.destination({ fd: 1, sync: true }),
  )
  searchObjectsOnly(logger)
  return logger
}

type Stringifier = (value: unknown) => string

/**
 * For wildcard paths pino searches every value for fields, texts and numbers too, which takes most of the time of a line.
 * It has no option against that. A field that is itself secret has another stringifier, and children inherit both.
 */
function searchObjectsOnly(logger: Logger): void {
  const stringifiers = Reflect.get(logger, symbols.stringifiersSym) as Record<symbol, Stringifier>
  const search = stringifiers[symbols.wildcardFirstSym]
  if (search === undefined) return
  stringifiers[symbols.wildcardFirstSym] = (value) =>
    typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean' || value === null
      ? JSON.stringify(value)
      : search(value)
}

/** A logger that writes nothing, for tests and offline commands. */
export const silentLogger = (): Logger => pino({ level: 'silent' })
