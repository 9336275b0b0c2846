/** Reads the definition of a program. Python's `read_command` is its twin; both pass the same cases. */
import { z } from 'zod'
import { InvalidConnection, type Connection } from './connection-url.ts'

const text = z.string().refine((each) => !each.includes('\0'))
const commandSchema = z.strictObject({
  command: z.union([text.transform((program) => [program]), z.array(text)]),
  cwd: text.optional(),
  env: z.record(text.regex(/^[^=]+$/), text).default({}),
})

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
  return { kind: 'command', url: '', headers: {}, command, cwd, env }
}
