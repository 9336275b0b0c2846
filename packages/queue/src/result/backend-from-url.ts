import { isRedisUrl, parseRedisUrl } from '@celeriac/broker'
import {
  AppError,
  type Broker,
  type Clock,
  type DjangoResultStore,
  type TaskResultStore,
} from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { parsePostgresUrl, percentEncodeAdvice } from '@celeriac/runtime/config'
import { createDisabledBackend } from './disabled-backend.ts'
import { DjangoBackend } from './django/django-backend.ts'
import { MemoryBackend } from './memory/memory-backend.ts'
import { PostgresBackend } from './postgres/postgres-backend.ts'
import { RedisBackend } from './redis/redis-backend.ts'
import type { ResultBackend } from './result-backend.ts'
import type { ResultRetention } from './retention.ts'
import { RpcBackend } from './rpc/rpc-backend.ts'

/** Where a store of results is, and how it is to be used. */
export interface ResultStoreOptions {
  readonly url: string
  /** Connections at most. */
  readonly poolSize: number
  /** Shown in `pg_stat_activity`. */
  readonly applicationName: string
  readonly logger?: Logger
}

/**
 * Makes a store, not started. Handed in by who composes the program, so that a worker with another backend needs no
 * database driver.
 */
export type OpenResultStore = (options: ResultStoreOptions) => TaskResultStore | Promise<TaskResultStore>

export interface BackendContext extends ResultRetention {
  /** For `rpc://`: the broker of the app, started and stopped by its owner. */
  readonly broker?: Broker
  /** For `redis://`: Celery's `global_keyprefix`. @default the parameter of that name in the URL */
  readonly keyPrefix?: string
  /** For `postgres://`: makes the store; `createPgTaskResultStore` of `@celeriac/store` is one. */
  readonly openResultStore?: OpenResultStore
  /** For `django+postgres://`: makes the store; `createDjangoResultStore` of `@celeriac/store` is one. */
  readonly openDjangoStore?: (options: ResultStoreOptions) => DjangoResultStore | Promise<DjangoResultStore>
  /** For a database: connections at most. @default 4 */
  readonly poolSize?: number
  readonly clock?: Clock
  readonly logger?: Logger
}

/** URLs that a user of Celery may try, and what to use instead. */
const otherSchemes: Readonly<Record<string, string>> = {
  'db+postgresql:':
    "Celery pickles its results there, which only Python reads; use postgres:// for Celeriac's own tables",
  'amqp:': 'use rpc://',
  'amqps:': 'use rpc://',
  'cache+memory:': 'use memory://',
}

/**
 * The result backend that a URL names: `redis://`, `rediss://`, `redis+socket://`, `sentinel://`, `rpc://`, `postgres://`,
 * `django+postgres://`, `memory://` or `disabled://`. Connects to nothing before `start`.
 * @throws AppError CONFIG_INVALID; its details list every problem
 */
export function backendFromUrl(text: string, context: BackendContext = {}): ResultBackend {
  if (isRedisUrl(text)) {
    const { server, transport } = parseRedisUrl(text, 'the URL of the result backend')
    return new RedisBackend({ ...context, keyPrefix: context.keyPrefix ?? transport.keyPrefix, server })
  }
  const url = parseUrl(text)
  switch (url.protocol) {
    case 'postgres:':
    case 'postgresql:':
      return new PostgresBackend({
        ...context,
        openStore: storeOpener(text, url, context.openResultStore, context),
      })
    case 'django+postgres:':
    case 'django+postgresql:':
      return new DjangoBackend({
        ...context,
        openStore: storeOpener(text, url, context.openDjangoStore, context),
      })
    case 'rpc:': {
      const { broker } = context
      if (broker === undefined) throw invalid(url, ['rpc:// needs a broker'])
      refuseDetails(url)
      return new RpcBackend({ ...context, broker })
    }
    case 'memory:':
      refuseDetails(url)
      return new MemoryBackend(context)
    case 'disabled:':
      refuseDetails(url)
      return createDisabledBackend()
    default: {
      const instead = Object.hasOwn(otherSchemes, url.protocol) ? otherSchemes[url.protocol] : undefined
      throw invalid(url, [
        instead ?? 'use redis://, rpc://, postgres://, django+postgres://, memory:// or disabled://',
      ])
    }
  }
}

const djangoPrefix = /^django\+/i

function storeOpener<Store>(
  text: string,
  url: URL,
  open: ((options: ResultStoreOptions) => Store) | undefined,
  { logger, poolSize = 4 }: BackendContext,
): () => Store {
  const missing = djangoPrefix.test(url.protocol)
    ? 'openDjangoStore is missing; createDjangoResultStore of @celeriac/store is one'
    : 'openResultStore is missing; createPgTaskResultStore of @celeriac/store is one'
  const problems = [
    ...(url.pathname.length < 2 ? ['the name of the database is missing'] : []),
    ...(open === undefined ? [missing] : []),
  ]
  if (open === undefined || problems.length > 0) throw invalid(url, problems)
  return () =>
    open({
      url: text.trim().replace(djangoPrefix, ''),
      poolSize,
      applicationName: 'celeriac-results',
      ...(logger !== undefined && { logger }),
    })
}

function parseUrl(text: string): URL {
  // URL cannot parse a list of hosts. The store reads them from the text.
  const [django = ''] = djangoPrefix.exec(text.trim()) ?? []
  const postgres = parsePostgresUrl(text.trim().slice(django.length))
  try {
    return new URL(postgres === null ? text : `${django}${postgres.prefix}hosts/${postgres.database}`)
  } catch {
    // The text may hold a password, and so may the error of URL. Neither is repeated.
    throw new AppError('CONFIG_INVALID', `the URL of the result backend is not a URL; ${percentEncodeAdvice}`)
  }
}

function refuseDetails(url: URL): void {
  if (url.host !== '' || url.pathname.length > 1 || url.search !== '')
    throw invalid(url, ['nothing may follow the scheme'])
}

const invalid = (url: URL, problems: readonly string[]): AppError =>
  new AppError('CONFIG_INVALID', 'the URL of the result backend is not valid', {
    details: { scheme: url.protocol.slice(0, -1), problems },
  })
