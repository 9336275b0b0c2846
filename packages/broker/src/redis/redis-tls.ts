import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { createSecureContext, type ConnectionOptions } from 'node:tls'
import { decodeTextFile } from '@celeriac/runtime/config'
import { AppError, messageOf } from '@celeriac/core'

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
  const ca = readPem('ssl_ca_certs', caFile)
  const cert = readPem('ssl_certfile', certFile)
  const key = readPem('ssl_keyfile', keyFile)
  try {
    return {
      ...named,
      secureContext: createSecureContext({ ca, cert, key, passphrase }),
      ...(checksHostname === false && { checkServerIdentity: () => undefined }),
    }
  } catch (cause) {
    throw new AppError(
      'CONFIG_INVALID',
      `the client certificate ${certFile} cannot be used with the key in ${keyFile} (${messageOf(cause)}); check ssl_keyfile and ssl_password in the Redis URL`,
      { cause },
    )
  }
}

function readPem(parameter: string, file: string | undefined): string | undefined {
  if (file === undefined) return undefined
  try {
    const text = decodeTextFile(readFileSync(file))
    // Node would take a file without certificates as an empty list of authorities.
    if (parameter !== 'ssl_keyfile') void new X509Certificate(text)
    return text
  } catch (cause) {
    throw new AppError(
      'CONFIG_INVALID',
      `${parameter} in the Redis URL must be a readable PEM file, but ${file} is not (${messageOf(cause)})`,
      { cause },
    )
  }
}
