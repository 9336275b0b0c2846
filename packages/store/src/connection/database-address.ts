import { AppError } from '@celeriac/core'
import {
  formatPostgresUrl,
  omitUrlParameters,
  parsePostgresUrl,
  readUrlParameter,
  type PostgresHost,
  type PostgresUrl,
} from '@celeriac/runtime'
import type pg from 'pg'
import { limitParameters } from './session.ts'
import { readTlsSettings, tlsParameters, type TlsSettings } from './tls-settings.ts'

/** A database URL, with the `PGSSL*` variables applied. */
export class DatabaseAddress {
  readonly url: PostgresUrl
  readonly tls: TlsSettings
  /**
   * A single host may be read while it refuses writes. Among several, a standby is never used: it may lag, and the
   * engine would take a run that has not arrived there for one that does not exist.
   */
  readonly needsWriter: boolean

  /** @throws AppError CONFIG_INVALID */
  constructor(text: string) {
    const url = parsePostgresUrl(text)
    if (url === null)
      throw new AppError('CONFIG_INVALID', 'the URL of the database cannot be parsed', {
        details: { next: 'write it as postgres://user:password@host:5432,other-host:5432/database' },
      })
    this.url = url
    this.tls = readTlsSettings(url)
    const attributes = readUrlParameter(url, 'target_session_attrs')
    this.needsWriter = url.hosts.length > 1 || attributes === 'read-write' || attributes === 'primary'
  }

  /** Whether each try to connect to this host is encrypted. As in libpq, a Unix socket never is. */
  listTries({ host }: PostgresHost): TlsSettings['tries'] {
    return host.startsWith('/') ? [false] : this.tls.tries
  }

  loadClientConfig(host: PostgresHost, isEncrypted: boolean): pg.ClientConfig {
    const url = omitUrlParameters(this.url, [...tlsParameters, ...limitParameters])
    return {
      connectionString: formatPostgresUrl({ ...url, hosts: [host] }),
      ssl: isEncrypted && this.tls.loadOptions(),
    }
  }
}
