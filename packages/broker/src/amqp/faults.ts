import { isAppError, messageOf } from '@celeriac/core'
import { explainTlsRefusal } from './tls-options.ts'

/** AMQP reply codes that the adapter tells apart. */
export const replyCodes = {
  contentTooLarge: 311,
  accessRefused: 403,
  notFound: 404,
  resourceLocked: 405,
  preconditionFailed: 406,
  notAllowed: 530,
} as const

/** The AMQP reply code of an error by amqplib (or of the cause of ours), if it has one. */
export function replyCodeOf(error: unknown): number | undefined {
  const source = isAppError(error) ? error.cause : error
  const code = source instanceof Error && 'code' in source ? source.code : undefined
  return typeof code === 'number' ? code : undefined
}

/**
 * Faults are graded by what they cost: a **message** (nack, return, unencodable), a **channel** (403 … 406: that channel
 * is rebuilt, the others go on) or the **connection** (all else: everything is rebuilt). `permanent` ones do not go
 * away by trying again: somebody must change the broker or the configuration.
 */
export function isPermanent(error: unknown): boolean {
  if (explainTlsRefusal(error) !== null) return true
  const code = replyCodeOf(error)
  if (code === replyCodes.preconditionFailed || code === replyCodes.accessRefused) return true
  // Also said of a limit of connections (of the node, the virtual host, the user), which others may leave.
  return code === replyCodes.notAllowed && !/\blimit\b/.test(messageOf(error))
}

/** What RabbitMQ closes a channel for when a message published on it cannot be accepted, now or later. */
const refusalCodes: ReadonlySet<number | undefined> = new Set([
  replyCodes.contentTooLarge,
  replyCodes.accessRefused,
  replyCodes.notFound,
  replyCodes.preconditionFailed,
])

export const isRefusalOfMessage = (error: unknown): boolean => refusalCodes.has(replyCodeOf(error))

/** The exchange that a 404 on a publishing channel complains about. */
export function missingExchangeOf(error: unknown): string | undefined {
  if (replyCodeOf(error) !== replyCodes.notFound) return undefined
  return /no exchange '([^']*)'/.exec(messageOf(error))?.[1]
}

/** Reads the `consumer_timeout` from the words with which RabbitMQ closes a channel for it. */
export function readConsumerTimeoutMs(reason: string): number | undefined {
  const [, digits] = /Timeout value used: (\d+) ms/.exec(reason) ?? []
  return digits === undefined ? undefined : Number(digits)
}
