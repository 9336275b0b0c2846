import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { useTestRedis } from '@celeriac/testkit'
import { expect } from 'vitest'
import { ensureSideEnvironment } from '../../../scripts/side-environment.mjs'
import { cliPath } from '../../support/processes.ts'
import { ownNames, python, type BrokerKind } from '../stock-celery.ts'

export interface Play {
  readonly broker: BrokerKind
  readonly isLong?: boolean
  readonly withDjango?: boolean
  /** @default prefork */
  readonly pool?: 'prefork' | 'threads' | 'gevent' | 'solo'
  readonly plays?: 'recycling' | 'worker kills'
  /** The hooks that the tasks of `awaits.py` have. With it, Sentry is left out. @default all */
  readonly hooks?: 'all' | 'after' | 'none'
  readonly flags?: readonly string[]
  readonly conf?: object
  /** An environment with another Celery, which has Sentry too. */
  readonly otherPython?: string
}

/** The project's own environment has the newest Celery. */
export const findPython = (version: string): { otherPython?: string } => {
  const name = `celery${version.replace('.', '')}`
  const requirements = join(import.meta.dirname, `${name}-requirements.txt`)
  return version === '5.7' ? {} : { otherPython: ensureSideEnvironment(name, [requirements]) }
}

/** The observations of `drive.py`. */
export interface Report {
  readonly calls: Record<string, { state: string; result: string; signals: string[]; events: string[] }>
  readonly worker: readonly unknown[]
  readonly processes?: object
}

export const ourWorker = [process.execPath, cliPath, 'worker', '-A', 'shop', '--http-port', '0']
export const prefork = ['-m', 'celery', '-A', 'shop', 'worker', '--without-gossip', '--without-mingle']

/** Gives the environment in which `shop.py` uses names of its own. */
export async function openShop({
  broker,
  isLong = false,
  withDjango = false,
  flags = ['-c', '2'],
  ...rest
}: Play) {
  const [names, redis] = [await ownNames(['urgent', 'celeriac.copies.urgent'], broker), await useTestRedis()]
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-shop-'))
  const setup = {
    ...rest,
    folder,
    flags,
    is_long: isLong,
    prefix: names.prefix,
    broker: names.env['CELERIAC_TEST_PYTHON_BROKER_URL'] ?? names.broker,
    transport: JSON.parse(names.env['CELERIAC_TEST_TRANSPORT'] ?? '{}') as object,
    backend: withDjango ? 'django-db' : redis.url,
    key_prefix: redis.keyPrefix,
  }
  const env = {
    ...process.env,
    C_FORCE_ROOT: '1',
    SHOP_SETUP: JSON.stringify(setup),
    CELERIAC_PYTHON: rest.otherPython ?? python,
    CELERIAC_QUEUE_PREFIX: names.prefix,
    CELERIAC_DATA_DIR: join(folder, 'data'),
    ...(withDjango && { DJANGO_SETTINGS_MODULE: 'shop_settings' }),
  }
  const close = async (): Promise<void> => {
    await names.close()
    await redis.close()
    await rm(folder, { recursive: true, force: true })
  }
  return { env, names, redis, folder, close }
}

async function drive(command: readonly string[], play: Play): Promise<Report> {
  const { env, close } = await openShop(play)
  try {
    const options = { cwd: import.meta.dirname, env, maxBuffer: 2 ** 26 }
    const { stdout } = await promisify(execFile)(env.CELERIAC_PYTHON, ['drive.py', ...command], options)
    return JSON.parse(stdout) as Report
  } finally {
    await close()
  }
}

/** Plays the same calls on Celery's worker and on ours, and expects the same of both. */
export async function compareWithCelery(play: Play): Promise<Report> {
  const [theirs, ours] = [drive([play.otherPython ?? python, ...prefork], play), drive(ourWorker, play)]
  await Promise.allSettled([theirs, ours])
  expect(await ours).toEqual(await theirs)
  return ours
}
