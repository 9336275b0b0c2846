import { X509Certificate } from 'node:crypto'
import type { SecureContext } from 'node:tls'
import { AppError, messageOf } from '@celeriac/core'
import { loadSecureContext, type TlsFileRole, type TlsFiles } from '@celeriac/runtime/config'

/**
 * Loads the files that a RabbitMQ or Redis URL names.
 * @param names what messages call the URL and each of its parameters
 * @throws AppError CONFIG_INVALID with the file and the cause
 */
export function loadUrlCertificates(
  files: TlsFiles,
  names: TlsFiles & { readonly url: string },
): SecureContext {
  const unreadable = (role: TlsFileRole, cause: unknown): AppError =>
    new AppError(
      'CONFIG_INVALID',
      `${names[role]} in ${names.url} must be a readable PEM file, but ${files[role]} is not (${messageOf(cause)})`,
      { cause },
    )
  return loadSecureContext(files, {
    check(role, text) {
      try {
        // Node would take a file without certificates as an empty list of authorities.
        if (role !== 'key') void new X509Certificate(text)
      } catch (cause) {
        throw unreadable(role, cause)
      }
    },
    unreadable,
    unusable: (cause) =>
      new AppError(
        'CONFIG_INVALID',
        `the client certificate ${files.cert} cannot be used with the key in ${files.key} (${messageOf(cause)}); check ${names.key} and ${names.passphrase} in ${names.url}`,
        { cause },
      ),
  })
}
