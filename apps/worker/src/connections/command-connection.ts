/** Reads the definition of a program. Python's `read_command` is its twin; both pass the same cases. */
import { z } from 'zod'
import { InvalidConnection, type Connection } from './connection-url.ts'

const text = z.string().refine((each) => !each.includes('\0'))
const commandSchema = z.strictObject({
  command: z.union([text.transform((program) => [program]), z.array(text)]),
  cwd: text.optional(),
  env: z.record(text.regex(/^[^=]+$/), text).default({}),
  stop_signal: z.unknown().optional(),
  stop_grace_s: z.unknown().optional(),
})

export const stopSignals = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT']
/** The scheduler gives an attempt up 30 seconds after its time limit. */
export const longestStopGraceS = 25

function readStop(signal: unknown, graceS: unknown): Pick<Connection, 'stop_signal' | 'stop_grace_s'> {
  if (signal !== undefined && !(typeof signal === 'string' && stopSignals.includes(signal)))
    throw new InvalidConnection(`must have one of ${stopSignals.join(', ')} as its "stop_signal"`)
  if (graceS !== undefined && !(typeof graceS === 'number' && graceS >= 0 && graceS <= longestStopGraceS))
    throw new InvalidConnection(`must have from 0 to ${longestStopGraceS} seconds as its "stop_grace_s"`)
  return {
    ...(signal !== undefined && { stop_signal: signal }),
    ...(graceS !== undefined && { stop_grace_s: graceS }),
  }
}

export function readCommand(given: unknown): Connection {
  const { data } = commandSchema.safeParse(given)
  const program = data?.command[0] ?? ''
  if (data === undefined || program.trim() === '')
    throw new InvalidConnection(
      'must have "command", a list of texts, and may have "cwd" and "env", whose values are texts',
    )
  const { command, cwd = null, env } = data
  if (cwd !== null && !cwd.startsWith('/'))
    throw new InvalidConnection('must have an absolute path as its "cwd"')
  if (cwd === null && program.indexOf('/') > 0)
    throw new InvalidConnection('names its program by a relative path, so it needs a "cwd"')
  return {
    kind: 'command',
    url: '',
    headers: {},
    command,
    cwd,
    env,
    ...readStop(data.stop_signal, data.stop_grace_s),
  }
}
