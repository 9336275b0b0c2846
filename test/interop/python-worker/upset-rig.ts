import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { buildTopology, createBroker } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { expect, onTestFinished, vi } from 'vitest'
import { python, type BrokerKind } from '../stock-celery.ts'
import { patiently, useProbes } from './probe-rig.ts'

export interface Upset {
  readonly broker: BrokerKind
  readonly pool?: 'prefork' | 'threads' | 'gevent' | 'solo'
  /** An environment with another Celery. */
  readonly otherPython?: string
  readonly pauseS?: number
  readonly emptiesRedis?: boolean
  /** The running calls go on until the copies of the lost ones have returned, which takes half a minute. */
  readonly outlastsCopies?: boolean
  /** Celery's worker ignores the limits. @default true */
  readonly isLimited?: boolean
}

/** The application of `upsets.py`. `conf` and `broker` change its settings for one worker. */
export async function useUpsets(kind: BrokerKind, otherPython = python) {
  const rig = await useProbes(kind)
  const file = join(rig.folder, 'runs')
  const list = (step: 'start' | 'end'): string[] =>
    (existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [])
      .map((line) => JSON.parse(line) as [string, string])
      .flatMap(([noted, name]) => (noted === step ? [name] : []))
  const configure = (changes: object, env: object = {}) => ({
    CELERIAC_PYTHON: otherPython,
    SHOP_SETUP: JSON.stringify({ ...JSON.parse(rig.env.SHOP_SETUP), ...changes }),
    ...env,
  })
  const flags = (name: string, args: readonly string[]) => ['-A', 'upsets', '-n', `${name}@test`, ...args]
  return {
    ...rig,
    list,
    configure,
    queue: rig.app.queue(`${rig.names.prefix}celery`),
    send: (task: string, name: string, key = name, gate: string | null = null, options = {}) =>
      rig.app.sendTask(task, [name, key, gate], {}, { taskId: name, ...options }),
    open: (gate: string) => writeFileSync(join(rig.folder, gate), ''),
    waitFor: (step: 'start' | 'end', ...names: string[]) =>
      vi.waitFor(() => expect(list(step)).toEqual(expect.arrayContaining(names)), patiently),
    launch: (name: string, args: string[] = [], env = configure({})) => rig.launch(flags(name, args), env),
    start: (name: string, args: string[] = [], env = configure({})) => rig.start(flags(name, args), env),
    startCelery: async (name: string, args: string[] = [], env = configure({})) => {
      const own = ['-n', `${name}@test`, '-l', 'INFO', '--without-gossip', '--without-mingle']
      const worker = rig.run(otherPython, ['-m', 'celery', '-A', 'upsets', 'worker', ...own, ...args], env)
      await vi.waitFor(() => expect(worker.output).toContain(' ready.'), patiently)
      return worker
    },
  }
}

/** Lets the safety copies return now, instead of after 2 ** `level` seconds. It goes on until the test ends. */
async function hastenCopies(
  { broker: url, prefix }: { broker: string; prefix: string },
  level: number,
): Promise<void> {
  const topology = { ...buildTopology({ prefix }), exchanges: [], queues: [], bindings: [] }
  const broker = createBroker({ url, topology, name: 'hastener', logger: silentLogger() })
  await broker.start()
  onTestFinished(() => broker.stop())
  const [delayed, copies] = [`${prefix}celery_delayed_${level}`, `${prefix}celeriac.copies.celery`]
  const count = async (queue: string) => (await broker.depths([queue]))[0]?.messages
  await vi.waitFor(async () => expect(await count(delayed)).toBeGreaterThan(0), patiently)
  const consumer = await broker.consume({
    queue: delayed,
    prefetch: 0,
    onDelivery: (delivery) => {
      const { headers, body, contentType, contentEncoding, correlationId } = delivery
      const copy = { headers, body, contentType, contentEncoding, correlationId }
      void broker.publish([{ ...copy, exchange: '', routingKey: copies }]).then(() => delivery.ack())
    },
  })
  onTestFinished(() => consumer.cancel())
}

/** Upsets a worker while it has calls at each stage, and gives the name of every call that started, once per start. */
async function play(isOurs: boolean, upset: Upset): Promise<string[]> {
  const { broker, pool = 'prefork', pauseS = 0, emptiesRedis = false, isLimited = true } = upset
  const rig = await useUpsets(broker, upset.otherPython)
  const start = (name: string) =>
    (isOurs ? rig.start : rig.startCelery)(name, ['-c', '2', '-P', pool], rig.configure({ pool }))
  const modes = ['early', 'late']
  const sendBoth = async (stage: string, gate: string | null = null, options = {}): Promise<string[]> => {
    for (const mode of modes)
      await rig.send(isLimited ? `limited_${mode}` : mode, `${stage} ${mode}`, mode, gate, options)
    return modes.map((mode) => `${stage} ${mode}`)
  }
  const waitForStored = (limited: number) =>
    vi.waitFor(
      async () => expect((await rig.queue.counts()).limited).toBeGreaterThanOrEqual(limited),
      patiently,
    )
  const hasStore = isOurs && isLimited
  const slots = pool === 'solo' ? 1 : 2

  const worker = await start('one')
  // These hold the keys, so that the following calls pass through the limit store.
  await rig.waitFor('start', ...(await sendBoth('first', 'begin')).slice(0, slots))
  const ended = await sendBoth('ended')
  if (hasStore) await waitForStored(slots)
  const running = await sendBoth('running', 'finish')
  if (hasStore) await waitForStored(2 * slots)
  rig.open('begin')
  await vi.waitFor(
    () => expect(running.filter((name) => rig.list('start').includes(name))).toHaveLength(slots),
    patiently,
  )
  const later = [...(await sendBoth('waiting')), ...(await sendBoth('delayed', null, { countdown: 2 }))]
  if (hasStore) await waitForStored(slots)

  if (pauseS > 0) {
    await start('two')
    worker.child.kill('SIGSTOP')
    await sleep(pauseS * 1_000)
    worker.child.kill('SIGCONT')
  }
  if (emptiesRedis) {
    if (hasStore) await waitForStored(2 * slots)
    await rig.redis.client.del(await rig.redis.client.keys(`${rig.redis.keyPrefix}*`))
    if (hasStore) await hastenCopies(rig.names, 7)
    if (hasStore && upset.outlastsCopies === true) await waitForStored(2 * slots)
  }
  rig.open('finish')
  await rig.waitFor('end', ...running.slice(0, slots))
  if (emptiesRedis && hasStore && upset.outlastsCopies !== true) {
    await vi.waitFor(async () => expect((await rig.queue.counts()).running).toBe(0), patiently)
    await hastenCopies(rig.names, 5)
  }
  await rig.waitFor('end', ...ended, ...running, ...later)
  // A repeated call would be in front of these.
  await rig.waitFor('end', ...(await sendBoth('last')))
  return rig.list('start').toSorted()
}

/** Expects each call to start once, on Celery's worker and on ours. */
export async function compareUpset(upset: Upset): Promise<void> {
  const [theirs, ours] = [play(false, upset), play(true, upset)]
  await Promise.allSettled([theirs, ours])
  expect(await ours).toEqual(await theirs)
  expect(await ours).toEqual([...new Set(await ours)])
}
