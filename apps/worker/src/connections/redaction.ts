import { hidePasswords } from '@celeriac/runtime'
import { decode, encode, splitOnce, type Connection } from './connection-url.ts'

export type Redact = (text: string) => string

const secretName = /pass|pwd|secret|token|credential|sig|auth|cookie|(?<!ssl)key$/i
/** Hiding a very short secret would garble every message, and a short one is hidden only as a whole word. */
const shortestSecret = 4
const shortestInsideWords = 12

function secretsOf({ url, headers }: Connection): string[] {
  const [, user = '', password = ''] = /^\w+:\/\/([^:/@]*):?([^/@]*)@/.exec(url) ?? []
  const basic = user === '' ? '' : Buffer.from(`${decode(user)}:${decode(password)}`).toString('base64')
  // Some HTTP APIs take their key as the user, without a password.
  const secrets = [decode(password === '' && url.startsWith('http') ? user : password), basic]
  for (const option of splitOnce(url, /\?/)[1].split('&')) {
    const [name, value] = splitOnce(option, /=/)
    if (secretName.test(name)) secrets.push(value, decode(value))
  }
  for (const [name, value] of Object.entries(headers))
    if (secretName.test(name)) secrets.push(value, splitOnce(value, / /)[1])
  return secrets
}

/** Variables and options whose name suggests a secret, line by line, and the passwords of URLs. */
function commandSecretsOf({ command = [], env = {} }: Connection): string[] {
  const options = command.flatMap((argument, index): [string, string][] => {
    const following = command[index + 1] ?? ''
    if (argument.includes('=')) return [splitOnce(argument, /=/)]
    return argument.startsWith('-') && !following.startsWith('-') ? [[argument, following]] : []
  })
  const named = [...Object.entries(env), ...options].filter(([name]) => secretName.test(name))
  const passwords = [...command, ...Object.values(env)].flatMap((text) =>
    [...text.matchAll(/:\/\/[^\s:/@]*:([^\s/]*)@/g)].map(([, password = '']) => password),
  )
  return [...named.flatMap(([, value]) => value.split(/\r?\n/)), ...passwords, ...passwords.map(decode)]
}

const escapeUnits = (text: string, prefix: string, digits: number): string =>
  text.replaceAll(/[^ -~]/g, (unit) => `${prefix}${unit.charCodeAt(0).toString(16).padStart(digits, '0')}`)

/** The ways in which programs print a secret: in URLs, in JSON, as Python's text or bytes, and in SQL. */
function spellingsOf(secret: string): string[] {
  const json = JSON.stringify(secret).slice(1, -1)
  const escaped = secret.replaceAll('\\', '\\\\')
  const quoted = [escaped, escaped.replaceAll("'", "\\'")]
  return [
    secret,
    encode(secret),
    encode(secret).replaceAll('%20', '+'),
    encode(secret).replaceAll('%2F', '/'),
    json,
    escapeUnits(json, '\\u', 4),
    ...quoted,
    ...quoted.map((text) => escapeUnits(Buffer.from(text).toString('latin1'), '\\x', 2)),
    secret.replaceAll("'", "''"),
    secret.replaceAll(/\s+/g, ' '),
  ]
}

export function createRedactor(connections: readonly Connection[]): Redact {
  const secrets = connections
    .flatMap((each) => [...secretsOf(each), ...commandSecretsOf(each)])
    .filter(({ length }) => length >= shortestSecret)
  const patterns = [...new Set(secrets.flatMap(spellingsOf))]
    .toSorted((a, b) => b.length - a.length)
    .map((spelling) => {
      const literal = spelling.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&')
      return spelling.length >= shortestInsideWords ? literal : `(?<![A-Za-z0-9])${literal}(?![A-Za-z0-9])`
    })
  if (patterns.length === 0) return hidePasswords
  const anySecret = new RegExp(patterns.join('|'), 'g')
  return (text) => hidePasswords(text.replaceAll(anySecret, '***'))
}
