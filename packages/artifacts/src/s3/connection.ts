import type { S3 } from '@aws-sdk/client-s3'
import { AppError, isAppError, messageOf } from '@celeriac/core'
import { readFile } from 'node:fs/promises'

export type Environment = Readonly<Record<string, string | undefined>>

export interface S3Limits {
  /** A request fails when the store has been silent for this long. */
  readonly idleMs: number
  /** Larger objects are copied in parts of this size, so that no request is silent for long. */
  readonly copyPartBytes: number
}

const defaultLimits: S3Limits = { idleMs: 15_000, copyPartBytes: 64 * 1024 ** 2 }
const connectMs = 5_000
const defaultAttempts = 4
/** Each download holds a connection for as long as its reader takes. */
const agent = { maxSockets: 512 }

/** An S3 client that loads the AWS SDK on first use, and reports every failure as an AppError. */
export class S3Connection {
  /** Undefined for AWS itself, and where a profile sets the endpoint. */
  readonly endpoint: string | undefined
  readonly limits: S3Limits
  readonly #env: Environment
  #client: Promise<S3> | undefined

  constructor(env: Environment, limits: Partial<S3Limits> = {}) {
    this.#env = env
    this.endpoint = env['AWS_ENDPOINT_URL_S3'] || env['AWS_ENDPOINT_URL'] || undefined
    this.limits = { ...defaultLimits, ...limits }
  }

  /** Throws STORE_UNAVAILABLE or STORE_FULL. The request must catch the answers that it expects, such as NoSuchKey. */
  async send<T>(request: (client: S3) => Promise<T>): Promise<T> {
    try {
      return await request(await (this.#client ??= this.#createClient()))
    } catch (error) {
      throw toStoreError(error)
    }
  }

  async #createClient(): Promise<S3> {
    // The SDK version is pinned, so its warning about future Node.js requirements would only break up the JSON log.
    process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true'
    const { S3 } = await import('@aws-sdk/client-s3')
    const env = this.#env
    let [endpoint, region] = [this.endpoint, env['AWS_REGION']]
    if (!endpoint || !region) {
      // A client without settings reads them from the profile.
      const { config } = new S3({})
      endpoint ||= await config.serviceConfiguredEndpoint?.()
      region ||= await config.region().catch(() => env['AWS_DEFAULT_REGION'] || 'us-east-1')
    }
    const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = env
    const { AWS_SESSION_TOKEN: sessionToken, AWS_CA_BUNDLE: caBundle } = env
    const hasKeys = accessKeyId && secretAccessKey && !env['AWS_PROFILE']
    return new S3({
      region,
      ...(endpoint && { endpoint, forcePathStyle: true }),
      // Without keys, the SDK follows its usual chain.
      ...(hasKeys && {
        credentials: { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) },
      }),
      maxAttempts: Number(env['AWS_MAX_ATTEMPTS']) || defaultAttempts,
      // With `Expect: 100-continue`, the SDK opens a new connection for every part.
      expectContinueHeader: false,
      requestHandler: {
        connectionTimeout: connectMs,
        socketTimeout: this.limits.idleMs,
        httpAgent: agent,
        httpsAgent: { ...agent, ...(caBundle && { ca: await readFile(caBundle) }) },
      },
    })
  }
}

let shared: { readonly settings: string; readonly connection: S3Connection } | undefined

/** The connection of this process. It is replaced only if the AWS variables change. */
export function sharedConnection(): S3Connection {
  const names = Object.keys(process.env).filter(
    (name) => name.startsWith('AWS_') && !name.includes('_SDK_JS_'),
  )
  const env = Object.fromEntries(names.map((name) => [name, process.env[name]]))
  const settings = JSON.stringify(env)
  if (shared?.settings !== settings) shared = { settings, connection: new S3Connection(env) }
  return shared.connection
}

export interface S3Failure {
  readonly name?: string
  readonly code?: string
  readonly $response?: { readonly headers: Readonly<Record<string, string>> }
  readonly $metadata?: { readonly httpStatusCode?: number; readonly attempts?: number }
}

export const httpStatusOf = (error: unknown): number | undefined =>
  (error as S3Failure | undefined)?.$metadata?.httpStatusCode

/** Turns the S3 errors with these names into null. */
export const unless = <T>(names: readonly string[], request: Promise<T>): Promise<T | null> =>
  request.catch((error: unknown) => {
    if (names.includes((error as S3Failure).name ?? '')) return null
    throw error
  })

export function toStoreError(cause: unknown): AppError {
  if (isAppError(cause)) return cause
  const { name, code } = cause as S3Failure
  const status = httpStatusOf(cause)
  const reason = `${code ?? name ?? 'Error'}: ${messageOf(cause)}`
  const options = { cause, details: { reason } }
  if (status === 507 || /QuotaExceeded/.test(name ?? ''))
    return new AppError('STORE_FULL', 'the artifact store has no space left', options)
  return status === undefined || status >= 500
    ? new AppError('STORE_UNAVAILABLE', 'the artifact store is unreachable', options)
    : new AppError('STORE_UNAVAILABLE', 'the artifact store refused a request', options)
}
