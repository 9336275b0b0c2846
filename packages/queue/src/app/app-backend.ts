import { isRedisUrl } from '@celeriac/broker'
import { defined } from '@celeriac/celery'
import type { Broker } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { type BackendContext, type OpenResultStore, backendFromUrl } from '../result/backend-from-url.ts'
import type { ResultBackend } from '../result/result-backend.ts'
import { RpcBackend, type RpcBackendOptions } from '../result/rpc/rpc-backend.ts'
import type { CeleriacOptions } from './app-options.ts'

/** The result backend that the options of an application name. */
export function backendOf(options: CeleriacOptions, broker: Broker, logger: Logger): ResultBackend {
  const { openResultStore = openPgResultStore, resultExpires, keyPrefix, clock } = options
  const { backend = defaultBackendUrl(options) } = options
  if (typeof backend !== 'string') return backend
  const retention =
    resultExpires === undefined
      ? {}
      : { resultExpiresMs: resultExpires === null ? null : resultExpires * 1_000 }
  if (backend === 'rpc://' && typeof options.broker === 'string')
    return new OwnRpcBackend({ ...retention, broker, logger })
  const context = {
    ...retention,
    ...defined({ keyPrefix, clock }),
    broker,
    logger,
    openResultStore,
    openDjangoStore,
  }
  return backendFromUrl(backend, context)
}

/** It follows from the broker alone, so callers and workers agree whatever their environment. */
export const defaultBackendUrl = ({ broker }: CeleriacOptions): string =>
  typeof broker === 'string' && (isRedisUrl(broker) || broker === 'memory://') ? broker : 'rpc://'

/** Loaded on demand: with another backend an application needs no database driver. */
const openPgResultStore: OpenResultStore = async (options) => {
  const { createPgTaskResultStore } = await import('@celeriac/store/queue')
  return createPgTaskResultStore(options)
}

const openDjangoStore: NonNullable<BackendContext['openDjangoStore']> = async (options) => {
  const { createDjangoResultStore } = await import('@celeriac/store/queue')
  return createDjangoResultStore(options)
}

/** An `rpc://` backend that connects its application: a worker that starts it has a way to answer. */
class OwnRpcBackend extends RpcBackend {
  readonly #broker: RpcBackendOptions['broker']

  constructor(options: RpcBackendOptions) {
    super(options)
    this.#broker = options.broker
  }

  override async start(): Promise<void> {
    await this.#broker.start()
    await super.start()
  }
}
