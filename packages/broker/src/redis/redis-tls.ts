import { isIP } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import { loadUrlCertificates } from '../url-certificates.ts'

/** The `ssl_*` parameters of a Redis URL. */
export interface RedisCertificates {
  readonly caFile?: string | undefined
  readonly certFile?: string | undefined
  /** @default `certFile` */
  readonly keyFile?: string | undefined
  readonly passphrase?: string | undefined
  /** @default true */
  readonly checksHostname?: boolean | undefined
}

interface SecuredServer {
  readonly host?: string | undefined
  readonly tls?: ConnectionOptions | undefined
  readonly certificates?: RedisCertificates
}

/**
 * Reads the server's certificate files. Returns undefined for a server without TLS.
 * @throws AppError CONFIG_INVALID with the file and the cause
 */
export function loadRedisTls({ tls, host, certificates }: SecuredServer): ConnectionOptions | undefined {
  if (tls === undefined) return undefined
  // Node sends no server name by itself, and hosted services route by it.
  const named = { ...(host !== undefined && isIP(host) === 0 && { servername: host }), ...tls }
  if (certificates === undefined) return named
  const { caFile, certFile, keyFile = certFile, passphrase, checksHostname } = certificates
  return {
    ...named,
    secureContext: loadUrlCertificates(
      { ca: caFile, cert: certFile, key: keyFile, passphrase },
      {
        url: 'the Redis URL',
        ca: 'ssl_ca_certs',
        cert: 'ssl_certfile',
        key: 'ssl_keyfile',
        passphrase: 'ssl_password',
      },
    ),
    ...(checksHostname === false && { checkServerIdentity: () => undefined }),
  }
}
