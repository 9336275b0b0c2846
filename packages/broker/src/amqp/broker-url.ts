import { AppError } from '@celeriac/core'
import { hasUnencodedPassword, percentEncodeAdvice, splitBrokerUrls } from '@celeriac/runtime/config'
import { unescape } from 'node:querystring'
import { supportsHeartbeatThread } from './heartbeat-thread.ts'
import { loadTlsOptions, parseTlsSettings, type TlsSettings } from './tls-options.ts'

/** Where and as whom to connect. Holds the password: never log it. */
export interface BrokerAddress {
  readonly isSecure: boolean
  readonly host: string
  readonly port: number
  readonly user: string
  readonly password: string
  readonly virtualHost: string
  /** Present if the URL has TLS parameters. */
  readonly tls?: TlsSettings
  /** Heartbeats continue while the event loop is busy. */
  readonly hasHeartbeatThread?: boolean
  /** The client asks a broker that is silent for this many seconds whether it is still there. */
  readonly probeS?: number
  /** What the query of the URL asks for. Seconds; bytes. */
  readonly options: { readonly heartbeat: number; readonly frameMax?: number; readonly channelMax?: number }
}

/** RabbitMQ's own, and what Celery takes where the URL has none. */
const guest = 'guest'

/**
 * Reads an AMQP URL (`amqp://user:password@host:port/vhost`, or `amqps:`) as Celery does: user, password and virtual host
 * are UTF-8, percent-encoded where they must be; a percent sign that encodes nothing stands for itself. A `heartbeat` in
 * the URL wins over `heartbeatS`. Throws CONFIG_INVALID, without the URL, which holds a password.
 */
export function parseBrokerUrl(text: string, heartbeatS: number): BrokerAddress {
  if (!URL.canParse(text) || hasUnencodedPassword(text))
    throw new AppError('CONFIG_INVALID', `the broker URL cannot be parsed; ${percentEncodeAdvice}`)
  const url = new URL(text)
  if (url.protocol !== 'amqp:' && url.protocol !== 'amqps:')
    throw new AppError('CONFIG_INVALID', 'the broker URL must begin with amqp:// or amqps://', {
      details: { protocol: url.protocol },
    })
  const isSecure = url.protocol === 'amqps:'
  const [frameMax, channelMax] = [numberOf(url, 'frameMax'), numberOf(url, 'channelMax')]
  const tls = parseTlsSettings(url)
  return {
    isSecure,
    ...(Object.keys(tls).length === 0 ? {} : { tls }),
    // An IPv6 address stands in brackets.
    host: url.hostname.replace(/^\[|\]$/g, '') || 'localhost',
    port: url.port === '' ? (isSecure ? 5671 : 5672) : Number(url.port),
    user: unescape(url.username) || guest,
    password: unescape(url.password) || guest,
    virtualHost: unescape(url.pathname.slice(1)) || '/',
    options: {
      heartbeat: numberOf(url, 'heartbeat') ?? heartbeatS,
      ...(frameMax === undefined ? {} : { frameMax }),
      ...(channelMax === undefined ? {} : { channelMax }),
    },
  }
}

/** With another node to turn to, it pays to notice a frozen one sooner. */
export const defaultHeartbeatS = (text: string): number => (splitBrokerUrls(text).length > 1 ? 3 : 10)

/** RabbitMQ's default upper limit. A connection then survives two minutes of silence. */
const patientHeartbeatS = 60

/**
 * Reads a list of URLs separated by semicolons, Celery's notation for failover. With `mayBlockEventLoop`, each address
 * gets a heartbeat thread, or a long heartbeat interval where it cannot have one.
 */
export function parseBrokerUrls(
  text: string,
  heartbeatS: number,
  mayBlockEventLoop = false,
): BrokerAddress[] {
  return splitBrokerUrls(text).map((url) => {
    const address = parseBrokerUrl(url, heartbeatS)
    // A file that cannot be used is reported now, and not when its node is first needed.
    if (address.tls !== undefined) loadTlsOptions(address.host, address.tls)
    if (!mayBlockEventLoop) return address
    if (supportsHeartbeatThread(address)) return { ...address, hasHeartbeatThread: true }
    return heartbeatS === 0 ? address : parseBrokerUrl(url, patientHeartbeatS)
  })
}

function numberOf(url: URL, name: string): number | undefined {
  const value = url.searchParams.get(name)
  if (value === null) return undefined
  if (/^\d+$/.test(value)) return Number(value)
  throw new AppError('CONFIG_INVALID', `${name} in the broker URL must be a whole number`)
}
