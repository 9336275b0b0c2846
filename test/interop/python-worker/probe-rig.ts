import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { buildTopology, createBroker, historyQueue } from '@celeriac/broker'
import { decodeHistoryBatch, type HistoryRecord } from '@celeriac/contracts/messages'
import { silentLogger } from '@celeriac/runtime'
import { Celeriac } from '@celeriac/tasks'
import { expect, onTestFinished, vi } from 'vitest'
import { cliPath } from '../../support/processes.ts'
import type { BrokerKind } from '../stock-celery.ts'
import { openShop, type Play } from './comparison.ts'

export const patiently = { timeout: 120_000, interval: 50 }

/** A process that nobody has reaped has no command line. */
export function isRunning(pid: string): boolean {
  try {
    process.kill(Number(pid), 0)
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8') !== ''
  } catch {
    return false
  }
}

/** The application of `probes.py` on names of its own, a TypeScript caller, and a way to start workers. */
export async function useProbes(broker: BrokerKind, play: Partial<Play> = {}) {
  const shop = await openShop({ ...play, broker })
  const { names, redis } = shop
  const app = new Celeriac({
    broker: names.broker,
    prefix: names.prefix,
    backend: redis.url,
    keyPrefix: redis.keyPrefix,
    history: false,
    logger: silentLogger(),
  })
  onTestFinished(async () => {
    await app.stop()
    await shop.close()
  })
  const run = (file: string, args: readonly string[], env = {}) => {
    const child = spawn(file, args, { cwd: import.meta.dirname, env: { ...shop.env, ...env } })
    const started = {
      child,
      output: '',
      closed: once(child, 'close').then(([code]) => code as number | null),
    }
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (started.output += text))
    onTestFinished(async () => {
      child.kill('SIGQUIT')
      await started.closed
    })
    return started
  }
  const launch = (args: readonly string[] = [], env = {}) =>
    run(process.execPath, [cliPath, 'worker', '-A', 'probes', '-c', '1', '--http-port', '0', ...args], env)
  const start = async (args: readonly string[] = [], env = {}) => {
    const worker = launch(args, env)
    await vi.waitFor(() => expect(worker.output).toMatch(/is ready, metrics|^error/m), patiently)
    expect(worker.output).toContain('is ready, metrics')
    return worker
  }
  return { ...shop, app, run, launch, start }
}

export async function recordHistory(names: { broker: string; prefix: string }) {
  const topology = { ...buildTopology(names), exchanges: [], queues: [], bindings: [] }
  const broker = createBroker({ url: names.broker, topology, name: 'recorder', logger: silentLogger() })
  await broker.start()
  onTestFinished(() => broker.stop())
  await broker.declare({ queues: [historyQueue(names)] })
  const records: HistoryRecord[] = []
  await broker.consume({
    queue: historyQueue(names).name,
    prefetch: 100,
    onDelivery: (delivery) => {
      records.push(...decodeHistoryBatch(delivery).records)
      delivery.ack()
    },
  })
  return { records, broker }
}
