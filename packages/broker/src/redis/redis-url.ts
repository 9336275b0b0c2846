import { unescape } from 'node:querystring'
import { AppError } from '@celeriac/core'
import { percentEncodeAdvice, redisSchemes, splitBrokerUrls } from '@celeriac/runtime/config'
import type { RedisServer } from './redis-client.ts'
import { loadRedisTls } from './redis-tls.ts'

/** kombu's transport options. Everything that shares a Redis broker must agree on them. */
export interface RedisTransportOptions {
  /** `global_keyprefix`: precedes every key and channel, exactly as written. */
  readonly keyPrefix: string
  /** `priority_steps`, ascending from 0. */
  readonly prioritySteps: readonly number[]
  /** `sep` */
  readonly separator: string
  /** `visibility_timeout`, which the URL gives in seconds. */
  readonly visibilityTimeoutMs: number
  /** `queue_order_strategy` */
  readonly queueOrder: (typeof queueOrders)[number]
  /** `unacked_key` */
  readonly unackedKey: string
  /** `unacked_index_key` */
  readonly unackedIndexKey: string
}

/** A parsed Redis URL. It is plain data, so a thread can receive it. It holds passwords: never log it. */
export interface RedisUrl {
  readonly server: RedisServer
  readonly transport: RedisTransportOptions
}

export { redisSchemes }

const queueOrders = ['round_robin', 'priority', 'sorted'] as const

/** These transport options only tune Python's client. They are accepted, so that a whole configuration can be copied. */
const pythonOnly =
  /^(socket_\w+|unacked_(mutex|restore)_\w+|client_name|health_check_interval|max_connections|min_other_sentinels|polling_interval|retry_on_timeout)$/

const schemeOf = (text: string): string => /^\s*([a-z+]+):\/\//i.exec(text)?.[1]?.toLowerCase() ?? ''

export const isRedisUrl = (text: string): boolean => redisSchemes.some((each) => each === schemeOf(text))

/**
 * Reads `redis[s]://[user[:password]@]host[:port][/db]`, `redis+socket:///path[?virtual_host=n]` and
 * `sentinel://a;sentinel://b?master_name=m`, as Celery writes them.
 * @param subject names the URL in the error message
 * @throws AppError CONFIG_INVALID; its details list every problem, and no password
 */
export function parseRedisUrl(text: string, subject = 'the Redis URL'): RedisUrl {
  const scheme = schemeOf(text)
  const problems: string[] = []
  const invalid = (): AppError =>
    new AppError('CONFIG_INVALID', `${subject} is not valid: ${problems.join('; ')}`, {
      details: { scheme, problems },
    })
  const texts = splitBrokerUrls(text.trim())
  if (!isRedisUrl(text)) problems.push(`use ${redisSchemes.map((each) => `${each}://`).join(', ')}`)
  else if (!texts.every(isReadable)) problems.push(`it cannot be parsed; ${percentEncodeAdvice}`)
  else if (texts.length > 1 && texts.some((each) => schemeOf(each) !== 'sentinel'))
    problems.push('only sentinel:// URLs can be listed; use Sentinel for failover')
  if (problems.length > 0) throw invalid()

  const urls = texts.map((each) => new URL(each))
  const parameters = new Parameters(urls, problems)
  const parsed = { server: readServer(scheme, urls, parameters), transport: readTransport(parameters) }
  for (const name of ['fanout_prefix', 'fanout_patterns'])
    if (parameters.takeFlag(name) === false) problems.push(`${name} must be true, which is Celery's default`)
  parameters.refuseRest()
  if (problems.length > 0) throw invalid()
  // Report an unusable certificate file now, and not at the first connection.
  loadRedisTls(parsed.server)
  return parsed
}

/** A fragment, or an `@` in a parameter's name, is the rest of a password that has an unencoded `#` or `?`. */
function isReadable(text: string): boolean {
  if (!URL.canParse(text)) return false
  return !text.includes('#') && ![...new URL(text).searchParams.keys()].some((name) => name.includes('@'))
}

/** The query parameters of all URLs of a list. Each can be taken once; the rest are unknown. */
class Parameters {
  readonly problems: string[]
  readonly #values = new Map<string, string>()
  /** These names may be the rest of a password that has an unencoded `&`, so messages do not repeat them. */
  readonly #afterPassword = new Set<string>()

  constructor(urls: readonly URL[], problems: string[]) {
    this.problems = problems
    for (const names of urls.map((url) => [...url.searchParams.keys()])) {
      const at = names.findIndex((name) => name.endsWith('password'))
      if (at !== -1) for (const name of names.slice(at + 1)) this.#afterPassword.add(name)
    }
    for (const [name, value] of urls.flatMap((url) => [...url.searchParams])) {
      if ((this.#values.get(name) ?? value) !== value) this.#report(name, 'has two different values')
      this.#values.set(name, value)
    }
  }

  take(name: string): string | undefined {
    const value = this.#values.get(name)
    this.#values.delete(name)
    return value
  }

  takeFlag(name: string): boolean | undefined {
    const value = this.take(name)?.toLowerCase()
    if (value !== undefined && value !== 'true' && value !== 'false')
      this.problems.push(`${name} must be true or false`)
    return value === undefined ? undefined : value === 'true'
  }

  refuseRest(): void {
    for (const name of this.#values.keys()) if (!pythonOnly.test(name)) this.#report(name, 'is not known')
  }

  #report(name: string, fault: string): void {
    this.problems.push(
      this.#afterPassword.has(name)
        ? `a parameter after the password ${fault}; check its spelling, and ${percentEncodeAdvice}`
        : `the parameter "${name}" ${fault}`,
    )
  }
}

function readServer(scheme: string, urls: readonly URL[], parameters: Parameters): RedisServer {
  const { problems } = parameters
  /** A part that any URL of a list may give. */
  const shared = (name: string, read: (url: URL) => string): string => {
    const [first = '', ...others] = new Set(urls.map(read).filter((value) => value !== ''))
    if (others.length > 0) problems.push(`the sentinel:// URLs differ in their ${name}`)
    return unescape(first)
  }
  const path = shared('database', (url) => url.pathname.slice(1))
  const isSocket = scheme === 'redis+socket'
  const dbText = isSocket
    ? (parameters.take('virtual_host') ?? parameters.take('db') ?? '')
    : path.replace(/^\/$/, '')
  // Other text in this place may be the end of a password with an unencoded slash.
  if (!/^\d*$/.test(dbText))
    problems.push(
      dbText.includes('@')
        ? `the path is not the number of a redis database; ${percentEncodeAdvice}`
        : `"${dbText}" is not the number of a redis database`,
    )
  const username = shared('user', (url) => url.username)
  const password = shared('password', (url) => url.password)
  const common = {
    db: Number(dbText),
    ...(username !== '' && { username }),
    ...(password !== '' && { password }),
  }
  if (isSocket) {
    if (path === '') problems.push('the path of the socket is missing')
    return { ...common, path: `/${path}` }
  }
  const addresses = urls.map((url) => ({
    // An IPv6 address is written in brackets.
    host: url.hostname.replace(/^\[|\]$/g, '') || 'localhost',
    port: url.port === '' ? (scheme === 'sentinel' ? 26_379 : 6_379) : Number(url.port),
  }))
  if (scheme !== 'sentinel')
    return { ...common, ...addresses[0], ...(scheme === 'rediss' && readTls(parameters)) }

  // As in kombu, any TLS parameter turns TLS on.
  const isSecure = urls.some((url) => [...url.searchParams.keys()].some((name) => name.startsWith('ssl_')))
  const masterName = parameters.take('master_name') ?? ''
  if (masterName === '') problems.push('master_name is missing: add ?master_name=NAME')
  const sentinel = {
    masterName,
    addresses,
    username: parameters.take('sentinel_username'),
    password: parameters.take('sentinel_password'),
    isSecure: parameters.takeFlag('sentinel_ssl') ?? isSecure,
  }
  if (sentinel.isSecure && !isSecure) problems.push('sentinel_ssl needs TLS: add ssl_cert_reqs=required')
  return { ...common, sentinel, ...(isSecure && readTls(parameters)) }
}

function readTls(parameters: Parameters): Pick<RedisServer, 'tls' | 'certificates'> {
  // For a client, Python's CERT_OPTIONAL means the same as CERT_REQUIRED.
  const check = parameters.take('ssl_cert_reqs') ?? 'required'
  if (!/^(cert_)?(required|optional|none)$/i.test(check))
    parameters.problems.push('ssl_cert_reqs is not one of CERT_REQUIRED, CERT_OPTIONAL, CERT_NONE')
  const certificates = {
    caFile: parameters.take('ssl_ca_certs'),
    certFile: parameters.take('ssl_certfile'),
    keyFile: parameters.take('ssl_keyfile'),
    passphrase: parameters.take('ssl_password'),
    checksHostname: parameters.takeFlag('ssl_check_hostname'),
  }
  if (certificates.keyFile !== undefined && certificates.certFile === undefined)
    parameters.problems.push('ssl_keyfile needs ssl_certfile too')
  return {
    tls: { rejectUnauthorized: !/none$/i.test(check) },
    ...(Object.values(certificates).some((value) => value !== undefined) && { certificates }),
  }
}

function readTransport(parameters: Parameters): RedisTransportOptions {
  const { problems } = parameters
  const name = (parameter: string, fallback: string): string => {
    const value = parameters.take(parameter) ?? fallback
    if (value === '') problems.push(`${parameter} must not be empty`)
    return value
  }
  const steps = (parameters.take('priority_steps') ?? '0,3,6,9').replace(/^\[(.*)\]$/, '$1')
  const prioritySteps = steps.split(',').map((step) => (/^\s*\d\s*$/.test(step) ? Number(step) : NaN))
  if (prioritySteps[0] !== 0 || !prioritySteps.every((step, at) => step > (prioritySteps[at - 1] ?? -1)))
    problems.push('priority_steps must ascend from 0 to at most 9, such as 0,3,6,9')
  const visibilityTimeoutMs = Number(parameters.take('visibility_timeout') ?? 3_600) * 1_000
  if (!(visibilityTimeoutMs >= 1_000 && Number.isFinite(visibilityTimeoutMs)))
    problems.push('visibility_timeout must be at least 1 second')
  const order = parameters.take('queue_order_strategy') ?? 'round_robin'
  const queueOrder = queueOrders.find((each) => each === order)
  if (queueOrder === undefined) problems.push(`queue_order_strategy is not one of ${queueOrders.join(', ')}`)
  return {
    keyPrefix: parameters.take('global_keyprefix') ?? '',
    prioritySteps,
    separator: name('sep', '\x06\x16'),
    visibilityTimeoutMs,
    queueOrder: queueOrder ?? 'round_robin',
    unackedKey: name('unacked_key', 'unacked'),
    unackedIndexKey: name('unacked_index_key', 'unacked_index'),
  }
}
