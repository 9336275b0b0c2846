/** Explains why a connection could not be made. */
import { AppError, messageOf } from '@celeriac/core'
import type { PostgresHost } from '@celeriac/runtime'
import { sqlErrorOf } from '../sql-error.ts'
import { toStoreError } from '../store-error.ts'

export class ReadOnlyHost extends Error {
  constructor(isStandby: boolean) {
    super(isStandby ? 'it is a standby' : 'it is read-only')
  }
}

export interface HostFailure {
  readonly host: PostgresHost
  readonly error: unknown
}

export const lacksTls = (error: unknown): boolean => messageOf(error).includes('does not support SSL')

/** `pg_hba.conf` refuses with 28000, and PgBouncer with 08P01. Only their own words say why. */
const isRefusal = (error: unknown): boolean => /^(?:28000|08P01)$/.test(sqlErrorOf(error)?.sqlState ?? '')

/** True if the same host may accept a connection with encryption turned the other way. */
export const dependsOnTls = (error: unknown): boolean => isRefusal(error) || explainTls(error) !== null

interface Explanation {
  readonly reason: string
  readonly next?: string
}

function explainTls(error: unknown): Explanation | null {
  const { code = '', reason = messageOf(error) } = error as { code?: string; reason?: string }
  if (lacksTls(error))
    return { reason: 'the server does not offer TLS', next: 'turn on ssl in the server, or change sslmode' }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return {
      reason: `its certificate is for another host (${reason})`,
      next: 'connect by a name in the certificate, or use sslmode=verify-ca with sslrootcert',
    }
  if (/^ERR_(?:SSL|TLS|OSSL)_/.test(code))
    return { reason: `the TLS handshake failed (${reason})`, next: 'check sslcert and sslkey' }
  if (/^(?:CERT_(?:HAS_EXPIRED|NOT_YET_VALID|REVOKED))$/.test(code))
    return { reason: `its certificate is not valid (${reason})`, next: "renew the server's certificate" }
  if (/CERT|CRL|^UNABLE_TO_|^INVALID_(?:CA|PURPOSE)$/.test(code))
    return {
      reason: `its certificate is not trusted (${reason})`,
      next: "set sslrootcert to the certificate of the authority that signed the server's",
    }
  return null
}

function explain(error: unknown): Explanation | null {
  if (error instanceof ReadOnlyHost)
    return { reason: error.message, next: 'list the primary in the URL, or promote a standby' }
  return isRefusal(error) ? { reason: messageOf(error) } : explainTls(error)
}

/** One error for all hosts. The usual failures of a single host keep the store's usual messages. */
export function toConnectError(failures: readonly HostFailure[]): unknown {
  const cause = failures[0]?.error
  if (failures.length === 1 && explain(cause) === null) return cause
  const reasons = failures.map(({ host: { host, port }, error }) => {
    const reason = explain(error)?.reason ?? (messageOf(error) || (error as { code?: string }).code)
    return `${host || 'localhost'}${port && `:${port}`}: ${reason}`
  })
  const summary = failures.some(({ error }) => error instanceof ReadOnlyHost)
    ? 'the database is read-only, because no primary is reachable'
    : sqlErrorOf(cause) === null
      ? 'the database cannot be reached'
      : toStoreError(cause).message
  const next = failures.map(({ error }) => explain(error)?.next).find((each) => each !== undefined)
  const sqlState = sqlErrorOf(cause)?.sqlState
  return new AppError('STORE_UNAVAILABLE', `${summary}: ${reasons.join('; ')}`, {
    details: { ...(sqlState && { sqlState }), ...(next && { next }) },
    cause,
  })
}
