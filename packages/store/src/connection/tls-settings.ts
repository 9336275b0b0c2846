/** TLS with libpq's meaning of `sslmode`. The driver alone verifies the certificate in every mode. */
import type { ConnectionOptions, SecureContext } from 'node:tls'
import { AppError, messageOf } from '@celeriac/core'
import { loadSecureContext, readUrlParameter, type PostgresUrl, type TlsFiles } from '@celeriac/runtime'

/** Whether each try to connect is encrypted, in order. `no-verify` is the driver's own mode. */
const triesByMode = {
  disable: [false],
  allow: [false, true],
  prefer: [true, false],
  require: [true],
  'no-verify': [true],
  'verify-ca': [true],
  'verify-full': [true],
} as const

type SslMode = keyof typeof triesByMode

const parameterOf = { ca: 'sslrootcert', cert: 'sslcert', key: 'sslkey', crl: 'sslcrl' } as const
const fileParameters = Object.values(parameterOf)
export const tlsParameters = [...fileParameters, 'sslpassword', 'sslmode', 'ssl', 'uselibpqcompat']

/** The values of the driver's parameter `ssl`. */
const driverModes: Readonly<Record<string, SslMode>> = {
  true: 'verify-full',
  1: 'verify-full',
  false: 'disable',
  0: 'disable',
}

export interface TlsSettings {
  readonly mode: SslMode
  readonly tries: readonly [boolean, ...boolean[]]
  /** Reads the files on every call, so that renewed certificates need no restart. */
  loadOptions(): ConnectionOptions
}

/** @throws AppError CONFIG_INVALID */
export function readTlsSettings(url: PostgresUrl, env = process.env): TlsSettings {
  const inUrl = (name: string): string | undefined => readUrlParameter(url, name)
  const read = (name: string): string | undefined =>
    inUrl(name) ?? (env[`PG${name.toUpperCase()}`] || undefined)
  const ssl = inUrl('ssl')
  const isImplied = fileParameters.some(inUrl) || read('sslnegotiation') === 'direct'
  const mode =
    inUrl('sslmode') ??
    (ssl === undefined ? read('sslmode') : (driverModes[ssl] ?? ssl)) ??
    (isImplied ? 'verify-full' : 'allow')
  if (!isSslMode(mode))
    throw new AppError('CONFIG_INVALID', `"${mode}" is not an sslmode of the database`, {
      details: { next: 'use disable, allow, prefer, require, verify-ca or verify-full' },
    })

  function loadOptions(): ConnectionOptions {
    const isSystem = read('sslrootcert') === 'system'
    const [ca, cert, key, crl] = fileParameters.map((name) =>
      name === 'sslrootcert' && isSystem ? undefined : read(name),
    )
    const verifies = mode !== 'no-verify' && (mode.startsWith('verify') || isSystem || ca !== undefined)
    // Anybody can get a certificate from a public authority, so without a root certificate the name must match.
    const checksName = mode === 'verify-full' || ca === undefined
    return {
      secureContext: loadFiles({ ca, cert, key, crl, passphrase: inUrl('sslpassword') }),
      rejectUnauthorized: verifies,
      ...(!checksName && { checkServerIdentity: () => undefined }),
    }
  }
  return { mode, tries: triesByMode[mode], loadOptions }
}

const isSslMode = (text: string): text is SslMode => Object.hasOwn(triesByMode, text)

const loadFiles = (files: TlsFiles): SecureContext =>
  loadSecureContext(files, {
    check(role, text) {
      if (!text.includes('-----BEGIN '))
        throw unusable(`${parameterOf[role]} of the database is not a PEM file: ${files[role]}`)
    },
    unreadable: (role, cause) =>
      unusable(`${parameterOf[role]} of the database cannot be read: ${messageOf(cause)}`),
    unusable: (cause) =>
      unusable(`sslcert, sslkey or sslcrl of the database cannot be used: ${messageOf(cause)}`),
  })

/** Not CONFIG_INVALID: a file can also be missing for a moment while it is renewed, and then work must wait. */
const unusable = (message: string): AppError => new AppError('STORE_UNAVAILABLE', message)
