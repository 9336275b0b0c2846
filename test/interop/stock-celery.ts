import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { delayedDeliveryTopology } from '@celeriac/broker'
import { testAmqpUrl, useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { expect, vi } from 'vitest'
import { root } from '../support/processes.ts'

const venv = join(root, '.venv', 'bin', 'python')
export const python = process.env['CELERIAC_PYTHON'] ?? (existsSync(venv) ? venv : 'python3')

export type BrokerKind = 'rabbitmq' | 'redis'

/** `on-redis.slow.ts` repeats the tests with Redis as their broker. */
export const testedBroker: BrokerKind = process.env['CELERIAC_TEST_BROKER'] === 'redis' ? 'redis' : 'rabbitmq'

export interface OwnNames {
  readonly prefix: string
  /** The broker's URL for Celeriac. */
  readonly broker: string
  /** Names the broker and the prefix for `client_tasks.py` and `tasks/src/app.ts`. */
  readonly env: Readonly<Record<string, string>>
  close(): Promise<void>
}

/** On Redis, `global_keyprefix` separates the tests, and queues have Celery's own names. */
async function ownRedisNames(transport: Readonly<Record<string, unknown>>): Promise<OwnNames> {
  const redis = await useTestRedis()
  const options = { global_keyprefix: redis.keyPrefix, ...transport }
  const query = new URLSearchParams(Object.entries(options).map(([name, value]) => [name, String(value)]))
  const broker = `${redis.url}?${query.toString()}`
  return {
    prefix: '',
    broker,
    env: {
      CELERIAC_TEST_PREFIX: '',
      CELERIAC_TEST_BROKER_URL: broker,
      CELERIAC_TEST_PYTHON_BROKER_URL: redis.url,
      CELERIAC_TEST_TRANSPORT: JSON.stringify(options),
    },
    close: () => redis.close(),
  }
}

/**
 * Names of its own on the test broker, deleted at the end with what delayed calls and Celery add to them. Of further
 * queues Celery makes an exchange too.
 * @param queues names without the prefix
 * @param transport kombu's transport options, for Redis
 */
export async function ownNames(
  queues: readonly string[] = [],
  kind = testedBroker,
  transport: Readonly<Record<string, unknown>> = {},
): Promise<OwnNames> {
  if (kind === 'redis') return ownRedisNames(transport)
  const rabbit = await useTestRabbit()
  const { prefix } = rabbit.topology
  return {
    prefix,
    broker: testAmqpUrl(),
    env: { TEST_AMQP_URL: testAmqpUrl(), CELERIAC_TEST_PREFIX: prefix },
    close: async () => {
      const delays = delayedDeliveryTopology({ prefix, queueType: 'classic' })
      const further = queues.map((name) => ({ name: `${prefix}${name}` }))
      const names = (each: readonly { readonly name: string }[] = []): string[] =>
        [...each, ...further].map(({ name }) => name)
      await rabbit.remove({
        queues: names(delays.queues),
        exchanges: [...names(delays.exchanges), `reply.${prefix}celery.pidbox`],
      })
      await rabbit.close()
    },
  }
}

/** A worker of Python Celery as it comes from PyPI, with the tasks of `python/client_tasks.py`. */
export class StockCelery {
  readonly #child: ChildProcess
  #output = ''

  private constructor(options: readonly string[], env: Readonly<Record<string, string>>, app: string) {
    this.#child = spawn(python, ['-m', 'celery', '-A', app, 'worker', '--loglevel=INFO', ...options], {
      cwd: join(root, 'test', 'interop', 'python'),
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream?.setEncoding('utf8').on('data', (text: string) => (this.#output += text))
  }

  static async start(
    options: readonly string[],
    env: Readonly<Record<string, string>>,
    app = 'client_tasks',
  ): Promise<StockCelery> {
    const worker = new StockCelery(options, env, app)
    try {
      await vi.waitFor(() => expect(worker.#output).toContain(' ready.'), { timeout: 180_000, interval: 100 })
    } catch (error) {
      // Or it would go on beside what other tests start under its name.
      await worker.stop()
      throw error
    }
    return worker
  }

  /** What it has logged, for messages of failures. */
  get output(): string {
    return this.#output
  }

  get hasEnded(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null
  }

  async stop(): Promise<void> {
    if (this.hasEnded) return
    const ended = once(this.#child, 'exit')
    this.#child.kill('SIGTERM')
    await ended
  }
}
