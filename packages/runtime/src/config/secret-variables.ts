import { readFileSync } from 'node:fs'
import { AppError, connectionPrefix, messageOf } from '@celeriac/core'
import { decodeTextFile } from './text-file.ts'

type Environment = Readonly<Record<string, string | undefined>>

/** Variables that hold secrets. Each also has a `_FILE` form, and operators inherit neither form. */
export const secretVariables: readonly string[] = [
  'CELERIAC_AMQP_URL',
  'CELERIAC_API_TOKEN',
  'CELERIAC_CONNECTIONS',
  'CELERIAC_DATABASE_URL',
  'CELERIAC_NOTIFY_TARGETS',
  'CELERIAC_OIDC_CLIENT_SECRET',
  'CELERIAC_PLATFORMS',
  'CELERIAC_REDIS_URL',
  'CELERIAC_RESULT_BACKEND',
  'CELERIAC_TASK_BROKER_URL',
]

export const secretFileVariables: readonly string[] = secretVariables.map((name) => `${name}_FILE`)

/** These hold secrets too, and also have a `_FILE` form. */
export const isConnectionVariable = (name: string): boolean => name.startsWith(connectionPrefix)

/**
 * Reads an environment variable. A secret can also come from the file that `NAME_FILE` names, which is how Docker,
 * Kubernetes and systemd pass secrets.
 * @throws AppError CONFIG_INVALID if both forms are set, or if the file is unreadable or empty
 */
export function readVariable(env: Environment, name: string): string | undefined {
  const source = `${name}_FILE`
  const path = secretVariables.includes(name) || isConnectionVariable(name) ? env[source] : undefined
  if (path === undefined || path === '') return env[name]
  const invalid = (message: string): AppError =>
    new AppError('CONFIG_INVALID', `${source} cannot be used`, {
      details: { problems: [{ setting: name, source, message }] },
    })
  if ((env[name] ?? '') !== '') throw invalid(`is set together with ${name}; unset one of them`)
  // A secret that was put here by mistake must not be quoted in the error.
  if (/:\/\/|^[{[]/.test(path)) throw invalid(`must be the path of a file; put the value itself in ${name}`)
  let value: string
  try {
    value = decodeTextFile(readFileSync(path)).trim()
  } catch (error) {
    throw invalid(`cannot be read: ${messageOf(error)}`)
  }
  if (value === '') throw invalid(`names an empty file: ${path}`)
  return value
}
