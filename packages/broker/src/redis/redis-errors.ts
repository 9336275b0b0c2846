import { AppError, messageOf } from '@celeriac/core'

/** The error code for a server that is unreachable, which depends on its role. */
export type RedisUnavailableCode = 'STORE_UNAVAILABLE' | 'BROKER_UNAVAILABLE'

/** Refusals that pass, or that an administrator can fix: the call may succeed later. */
const transient =
  /^(?:BUSY|CLUSTERDOWN|LOADING|MASTERDOWN|MISCONF|NOAUTH|NOPERM|NOREPLICAS|OOM|READONLY|TRYAGAIN|UNBLOCKED|WRONGPASS|ERR max number of clients|ERR Client sent AUTH|ERR invalid password|ERR AUTH|ERR The user executing the script|ERR ACL failure)/

export const clusterAdvice =
  'Redis Cluster is not supported; use a single primary or Sentinel (ElastiCache Serverless is always a cluster)'

/** Products that refuse the broker's scripts because they declare no keys, by the text of the refusal. */
const unsupportedProducts: readonly (readonly [RegExp, string])[] = [
  [
    /script tried accessing undeclared key/,
    'Dragonfly is not supported, because it refuses scripts with undeclared keys by default; use Redis or Valkey',
  ],
  [
    /Lua scripts without any input keys/,
    'ElastiCache Serverless is not supported; use a node-based cache with cluster mode disabled',
  ],
]

/** Next steps for faults of the setup, by the driver's error code and message. */
const advice: readonly (readonly [RegExp, string])[] = [
  [
    /sentinels are unreachable.*(NOAUTH|WRONGPASS)/,
    'the sentinels refuse the login; check sentinel_password in the URL',
  ],
  [/sentinels are unreachable.*No such master/, 'the sentinels do not know master_name in the URL'],
  [/NOAUTH|WRONGPASS|ERR invalid password/, 'check the user and password in the URL'],
  [
    /ALTNAME_INVALID|does not match certificate/,
    'its certificate is for another name; use that name as the host, or set ssl_check_hostname=false',
  ],
  [
    /alert (.*certificate|unknown ca|handshake failure)/,
    'it refused the TLS handshake; set ssl_certfile and ssl_keyfile in the URL to a client certificate that it trusts',
  ],
  [
    /certificate has expired|certificate is not yet valid/,
    "its certificate is not valid at this time; renew it, or correct this machine's clock",
  ],
  [
    /self.signed certificate|unable to (get|verify).* certificate/,
    'its certificate is not trusted; set ssl_ca_certs in the URL to the authority that signed it',
  ],
  [
    /sentinels are unreachable/,
    'no sentinel named a primary; check their addresses and master_name in the URL',
  ],
  [/DB index is out of range/, 'the database in the URL does not exist'],
  [/ (MOVED|CROSSSLOT) |not allowed in cluster mode/, clusterAdvice],
]

/** Redis names a refused command only outside of scripts, and a refused key or channel only in its log. */
function explainPermission(text: string): string | undefined {
  if (!/NOPERM|The user executing the script can't|ACL failure in script/.test(text)) return undefined
  const command = /run the '([\w|]+)' command/.exec(text)?.[1]
  const refused =
    command ??
    (/channel/.test(text) ? 'a channel' : /\bkeys?\b/.test(text) ? 'a key' : 'a command of a script')
  return `the user's ACL does not allow ${refused}; \`ACL LOG\` on the server names it, and the reference on services has an ACL that works`
}

/** True if the server answered with an error. After any other error, the command may or may not have run. */
export const isReplyError = (thrown: unknown): thrown is Error =>
  thrown instanceof Error && thrown.name === 'ReplyError'

/** Converts an error of the client. The result never holds a command's arguments, which may be a password. */
export function toRedisError(
  thrown: unknown,
  unavailable: RedisUnavailableCode = 'STORE_UNAVAILABLE',
): AppError {
  if (thrown instanceof AppError) return thrown
  const text =
    thrown instanceof Error ? `${'code' in thrown ? String(thrown.code) : ''} ${thrown.message}` : ''
  const next = explainPermission(text) ?? advice.find(([pattern]) => pattern.test(text))?.[1]
  const explain = (message: string): string => (next === undefined ? message : `${message}: ${next}`)
  if (thrown instanceof Error) Reflect.deleteProperty(thrown, 'command')
  // The client's own errors are all about the connection: closed, timed out, not writable.
  if (!isReplyError(thrown))
    return new AppError(unavailable, explain('redis cannot be reached'), { cause: thrown })
  const context = { details: { refusal: thrown.message.split(' ', 1)[0] ?? '' }, cause: thrown }
  const unsupported = unsupportedProducts.find(([pattern]) => pattern.test(text))?.[1]
  if (unsupported !== undefined) return new AppError('CONFIG_INVALID', unsupported, context)
  if (/DB index is out of range/.test(thrown.message))
    return new AppError('CONFIG_INVALID', explain('redis refused the connection'), context)
  return transient.test(thrown.message)
    ? new AppError(unavailable, explain('redis refuses commands'), context)
    : new AppError('INTERNAL_ERROR', explain('redis refused a command'), context)
}

/** Converts the error of a first connection, and names the address. */
export function toConnectError(
  thrown: unknown,
  { address, isSecure }: { readonly address: string; readonly isSecure: boolean },
  unavailable: RedisUnavailableCode,
): AppError {
  const { code, message, details } = toRedisError(thrown, unavailable)
  const next = guessTlsFault(messageOf(thrown), isSecure)
  const text = next === null ? message : `redis cannot be reached: ${next}`
  return new AppError(code, `${text} (${address})`, { details, cause: thrown })
}

/** A server that dislikes the TLS settings may hang up before the client has read the reason, or stay silent. */
function guessTlsFault(fault: string, isSecure: boolean): string | null {
  const ifPlain = 'if it does not use TLS, use redis://'
  if (/ECONNRESET|EPIPE|Connection is closed|socket disconnected/.test(fault))
    return isSecure
      ? `it closed the connection; if it demands a client certificate, set ssl_certfile and ssl_keyfile in the URL; ${ifPlain}`
      : 'it closed the connection; if it expects TLS, use rediss://'
  return isSecure && /^connect ETIMEDOUT|wrong version number|packet length too long/.test(fault)
    ? `there was no TLS handshake; ${ifPlain}`
    : null
}
