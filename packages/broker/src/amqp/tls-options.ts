import { isIP } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import { AppError } from '@celeriac/core'
import { loadUrlCertificates } from '../url-certificates.ts'

/** The TLS parameters of a broker URL. It may hold a passphrase: never log it. */
export interface TlsSettings {
  readonly cacertfile?: string
  readonly certfile?: string
  readonly keyfile?: string
  readonly password?: string
  readonly server_name_indication?: string
  readonly verify?: string
  readonly ssl_check_hostname?: string
  readonly auth_mechanism?: string
}

/** RabbitMQ's name of each parameter, and kombu's. */
const aliases: Readonly<Record<keyof TlsSettings, readonly string[]>> = {
  cacertfile: ['ssl_ca_certs', 'ca_certs'],
  certfile: ['ssl_certfile'],
  keyfile: ['ssl_keyfile'],
  password: [],
  server_name_indication: ['ssl_server_hostname', 'server_hostname'],
  verify: ['ssl_cert_reqs', 'cert_reqs'],
  ssl_check_hostname: [],
  auth_mechanism: ['login_method'],
}
const names = Object.keys(aliases) as (keyof TlsSettings)[]

/** Other unknown parameters are ignored, because Celery has many that mean nothing here. */
const looksLikeTls =
  /ssl|tls|cert|key|verif|cipher|^ca_|^ca(file|path)?$|^crl|^sni$|server_?name|hostname|^depth$|^versions$/i
/** For a client, Python's CERT_OPTIONAL means the same as CERT_REQUIRED. */
const verifying = /^(verify_peer|(cert_)?(required|optional))$/i
const notVerifying = /^(verify_none|(cert_)?none)$/i

const invalid = (message: string): AppError => new AppError('CONFIG_INVALID', message)

/** Throws CONFIG_INVALID for a TLS parameter that would have no effect. */
export function parseTlsSettings(url: URL): TlsSettings {
  const settings: { -readonly [Name in keyof TlsSettings]: string } = {}
  for (const [given, value] of url.searchParams) {
    const name = names.find((each) => each === given || aliases[each].includes(given))
    if (name === undefined && !looksLikeTls.test(given)) continue
    // A password is sent in the same way with either of these.
    if (name === 'auth_mechanism' && /^(amq)?plain$/i.test(value)) continue
    if (url.protocol !== 'amqps:')
      throw invalid(`${given} in the broker URL needs TLS; begin the URL with amqps://`)
    if (name === undefined)
      throw invalid(`${given} in the broker URL is not a supported TLS parameter; use ${names.join(', ')}`)
    if (value === '' || name in settings) throw invalid(`${given} in the broker URL needs exactly one value`)
    settings[name] = value
  }
  const { verify, auth_mechanism: mechanism, certfile, keyfile } = settings
  if (verify !== undefined && !verifying.test(verify) && !notVerifying.test(verify))
    throw invalid('verify in the broker URL must be verify_peer or verify_none')
  if (mechanism !== undefined && !/^external$/i.test(mechanism))
    throw invalid('auth_mechanism in the broker URL must be plain or external')
  if (certfile === undefined && (mechanism ?? keyfile) !== undefined)
    throw invalid(
      `${mechanism === undefined ? 'keyfile' : 'auth_mechanism=external'} in the broker URL needs certfile too`,
    )
  return settings
}

type TlsOptions = Pick<
  ConnectionOptions,
  'secureContext' | 'rejectUnauthorized' | 'servername' | 'checkServerIdentity'
>

/** Reads the files, so that each connection uses the latest certificates. Throws CONFIG_INVALID with the file and the cause. */
export function loadTlsOptions(host: string, settings: TlsSettings): TlsOptions {
  const { cacertfile, certfile, keyfile = certfile, password, verify = '' } = settings
  const servername = settings.server_name_indication ?? host
  return {
    secureContext: loadUrlCertificates(
      { ca: cacertfile, cert: certfile, key: keyfile, passphrase: password },
      { url: 'the broker URL', ca: 'cacertfile', cert: 'certfile', key: 'keyfile', passphrase: 'password' },
    ),
    rejectUnauthorized: !notVerifying.test(verify),
    ...(/^false$/i.test(settings.ssl_check_hostname ?? '') ? { checkServerIdentity: () => undefined } : {}),
    ...(isIP(servername) === 0 ? { servername } : {}),
  }
}

/** Says what to do about a certificate that either side has refused. Returns null for any other error. */
export function explainTlsRefusal(error: unknown): string | null {
  const code = error instanceof Error && 'code' in error ? String(error.code) : ''
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return "the broker's certificate is for another name; use that name as the host, or as server_name_indication in the broker URL"
  if (/^ERR_SSL_.*ALERT_(.*CERTIFICATE|UNKNOWN_CA|HANDSHAKE_FAILURE)/.test(code))
    return 'the broker refused the TLS handshake; set certfile and keyfile in the broker URL to a client certificate that it trusts'
  if (/^CERT_(HAS_EXPIRED|NOT_YET_VALID)$/.test(code))
    return "the broker's certificate is not valid at this time; renew it, or correct this machine's clock"
  if (/SELF_SIGNED_CERT|^UNABLE_TO_(GET_ISSUER|VERIFY)|^CERT_/.test(code))
    return "the broker's certificate is not trusted; set cacertfile in the broker URL to the authority that signed it"
  return null
}
