import { connectionNameForm, connectionPrefix, isConnectionName, readAllowList } from '@celeriac/core'
import { optionalSetting } from '@celeriac/runtime'
import { z } from 'zod'
import { readCommand } from './command-connection.ts'
import { InvalidConnection, isPlainSecret, readConnection, type Connection } from './connection-url.ts'
import { listConnectionSecrets } from './redaction.ts'
import { withSecretParts } from './secret-parts.ts'

export type Connections = Readonly<Record<string, Connection>>

const text = z.string().optional()
const definitionSchema = z.union([
  z.string().transform((url) => ({ url })),
  z.strictObject({
    url: z.string(),
    user: text,
    password: text,
    token: text,
    headers: z.record(z.string(), z.string()).optional(),
  }),
])

/** The parser's error is dropped, because it quotes the text. */
function parseIfJson(given: unknown): unknown {
  if (typeof given !== 'string' || !given.trimStart().startsWith('{')) return given
  try {
    return JSON.parse(given)
  } catch {
    return undefined
  }
}

function readSecret(given: object): Connection {
  const { data } = z.strictObject({ secret: z.string().min(1) }).safeParse(given)
  if (data === undefined) throw new InvalidConnection('must have a text as its "secret", and nothing else')
  return { kind: 'secret', url: '', headers: {}, value: data.secret }
}

function readDefinition(given: unknown): Connection {
  if (typeof given === 'string' && isPlainSecret(given.trim())) return readSecret({ secret: given.trim() })
  const parsed = parseIfJson(given)
  if (typeof parsed !== 'object' || parsed === null) return readTarget(parsed)
  if ('teams' in parsed || 'dags' in parsed) return readReserved(parsed)
  if ('secret' in parsed) return readSecret(parsed)
  const { secret_parts: secretParts, ...rest }: { secret_parts?: unknown } = parsed
  return withSecretParts(readTarget(rest), secretParts)
}

function readReserved({ teams, dags, ...definition }: { teams?: unknown; dags?: unknown }): Connection {
  const allowList = readAllowList({ teams, dags })
  if (allowList === null)
    throw new InvalidConnection(
      'must have lists of names as its "teams" and "dags", such as ["risk"]; team names are lowercase',
    )
  return { ...readDefinition(definition), allowList }
}

function readTarget(parsed: unknown): Connection {
  if (typeof parsed === 'object' && parsed !== null && 'command' in parsed) return readCommand(parsed)
  const { data } = definitionSchema.safeParse(parsed)
  if (data !== undefined) return readConnection(data)
  throw new InvalidConnection(
    'must be a URL, or JSON with "url" and any of "user", "password", "token" and "headers"; write any other secret as {"secret": "…"}',
  )
}

const connectionsSchema = z
  .preprocess(
    parseIfJson,
    z.record(z.string(), z.unknown(), { error: 'must be JSON of the form {"name": "url"}' }),
  )
  .transform((given, context): Connections => {
    const connections: Record<string, Connection> = {}
    for (const [name, definition] of Object.entries(given)) {
      try {
        if (isConnectionName(name)) connections[name.toLowerCase()] = readDefinition(definition)
        else context.addIssue(`the name of a connection must have ${connectionNameForm}`)
      } catch (error) {
        if (!(error instanceof InvalidConnection)) throw error
        context.addIssue(`the connection ${name} ${error.message}`)
      }
    }
    return connections
  })

export const connectionsSetting = optionalSetting<Connections>({
  type: connectionsSchema,
  env: 'CELERIAC_CONNECTIONS',
  entryPrefix: connectionPrefix,
  secret: true,
  listSecrets: (connections) => listConnectionSecrets(Object.values(connections)),
  description:
    'Databases, HTTP servers, programs and plain secrets that operators can name, as JSON of the form {"name": "url"}. A variable such as CELERIAC_CONNECTION_SHOP sets one of them.',
})
