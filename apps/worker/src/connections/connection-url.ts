/** Reads a connection as people write it. Python's `connection_urls.py` is its twin; both pass the same cases. */
import type { AllowList } from '@celeriac/core'
import path from 'node:path'

type Kind = 'postgresql' | 'mysql' | 'sqlite' | 'http' | 'command' | 'secret'

export interface Connection {
  readonly kind: Kind
  /** It has a plain scheme, and its user and password are percent-encoded. A command and a secret have an empty one. */
  readonly url: string
  readonly headers: Readonly<Record<string, string>>
  /** The program of a command connection, and its first arguments. */
  readonly command?: readonly string[]
  readonly cwd?: string | null
  readonly env?: Readonly<Record<string, string>>
  /** How the program is asked to end, and how long it then has. Python has the defaults. */
  readonly stop_signal?: string
  readonly stop_grace_s?: number
  /** The text of a plain secret. */
  readonly value?: string
  /** Present unless it is open to all. */
  readonly allowList?: AllowList
  /** The values of the parts that the definition lists as secret. */
  readonly secrets?: readonly string[]
}

export interface ConnectionDefinition {
  readonly url: string
  readonly user?: string | undefined
  readonly password?: string | undefined
  readonly token?: string | undefined
  readonly headers?: Readonly<Record<string, string>> | undefined
}

/** Its message quotes nothing of the definition, because any part of a malformed URL may be the password. */
export class InvalidConnection extends Error {}

const kinds: ReadonlyMap<string, Kind> = new Map([
  ['postgresql', 'postgresql'],
  ['postgres', 'postgresql'],
  ['mysql', 'mysql'],
  ['mariadb', 'mysql'],
  ['sqlite', 'sqlite'],
  ['http', 'http'],
  ['https', 'http'],
])
const hostAndPort = /^(?:[\w.%-]*|\[[\da-f:.]+\])(?::\d{1,5})?$/i
const ambiguous =
  'has no clear host and port; percent-encode the password, or write {"url": "…", "password": "…"}'

/** A PEM block, or one word that is no attempt at a URL. A mistyped URL must be refused instead of becoming a secret. */
export const isPlainSecret = (text: string): boolean =>
  text.startsWith('-----BEGIN ') ||
  (/^[!-~]+$/.test(text) &&
    !/^[{[]|^jdbc:|:\/|^[^:]*:.*@/i.test(text) &&
    !kinds.has(/^([a-z]+)[+:]/i.exec(text)?.[1]?.toLowerCase() ?? ''))

export function readConnection(given: ConnectionDefinition): Connection {
  const [, jdbc, written = '', rest = ''] = /^(jdbc:)?([a-z]+)(?:\+\w+)?:(.*)$/i.exec(given.url.trim()) ?? []
  const kind = kinds.get(written.toLowerCase())
  if (kind === undefined || (kind !== 'sqlite' && !rest.startsWith('//')))
    throw new InvalidConnection(
      'must be a URL that starts with postgresql://, mysql://, mariadb://, sqlite:/// or https://; write any other secret as {"secret": "…"}',
    )
  const headers = {
    ...given.headers,
    ...(given.token !== undefined && { Authorization: `Bearer ${given.token}` }),
  }
  if (kind !== 'http' && Object.keys(headers).length > 0)
    throw new InvalidConnection('has a token or headers, which only HTTP connections take')
  if (Object.entries(headers).some(([name, value]) => !/^[\w-]+$/.test(name) || /[^ -~]/.test(value)))
    throw new InvalidConnection('has a token or header that HTTP cannot send, such as one with a line break')
  const scheme = kind === 'http' ? written.toLowerCase() : kind
  const url =
    kind === 'sqlite' ? sqliteUrl(rest, jdbc !== undefined) : serverUrl(scheme, rest.slice(2), given)
  return { kind, url, headers }
}

/** As in SQLAlchemy, three slashes start a relative path and four an absolute one. */
function sqliteUrl(rest: string, isJdbc: boolean): string {
  const [file, query] = splitOnce(isJdbc ? rest : rest.slice(3), /\?/)
  if (file === '' || file === ':memory:' || (!isJdbc && !rest.startsWith('///')))
    throw new InvalidConnection(
      'must name a file, as in sqlite:////absolute/shop.db or sqlite:///relative/shop.db',
    )
  return `sqlite:///${path.resolve(file)}${query === '' ? '' : `?${query}`}`
}

function serverUrl(scheme: string, rest: string, given: ConnectionDefinition): string {
  const isHttp = scheme.startsWith('http')
  const [location, query] = splitOnce(rest, /\?(?=[\w.-]+=)/)
  // A password may hold any character, so the last @ ends it. Only an HTTP path is likely to hold an @ itself.
  let at = location.lastIndexOf('@')
  const [beforePath] = splitOnce(location, /\//)
  if (isHttp && at > beforePath.length) {
    if (/[:@]/.test(beforePath)) throw new InvalidConnection(ambiguous)
    at = -1
  }
  const place = location.slice(at + 1)
  const [hosts] = splitOnce(place, /\//)
  const isHostValid =
    hosts === '' ? scheme === 'postgresql' : hosts.split(',').every((host) => hostAndPort.test(host))
  if (!isHostValid || (at > 0 && query.includes('@'))) throw new InvalidConnection(ambiguous)
  const [user, password] = splitOnce(location.slice(0, Math.max(0, at)), /:/)
  const found = { user: decode(user), password: decode(password) }
  const kept: string[] = []
  for (const option of query === '' ? [] : query.split('&')) {
    const [key, value] = splitOnce(option, /=/)
    if (!isHttp && (key === 'user' || key === 'password')) found[key] = decode(value)
    else kept.push(option)
  }
  const secret = encode(given.password ?? found.password)
  const login = `${encode(given.user ?? found.user)}${secret === '' ? '' : `:${secret}`}`
  return `${scheme}://${login === '' ? '' : `${login}@`}${place}${kept.length === 0 ? '' : `?${kept.join('&')}`}`
}

/** Splits at the first match, which must be one character long. */
export function splitOnce(text: string, separator: RegExp): [string, string] {
  const at = text.search(separator)
  return at === -1 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)]
}

/** Text that is not valid percent-encoding, such as 100%sure, stands for itself. */
export function decode(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

/** Encodes as Python's `quote` does, which spares fewer characters than `encodeURIComponent`. */
export const encode = (text: string): string =>
  encodeURIComponent(text).replaceAll(
    /[!'()*]/g,
    (mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`,
  )
