import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { useTestRabbit } from '@celeriac/testkit'
import { expect, onTestFailed, onTestFinished, vi } from 'vitest'
import type { BrokerKind } from '../stock-celery.ts'
import { useGains } from './gains-rig.ts'
import { patiently } from './probe-rig.ts'

/** Workers with `-B` for the application of `turns.py`, or for one that builds on it. */
export async function useTurns(broker: BrokerKind, flags: readonly string[], variables = {}) {
  const rig = await useGains(broker)
  const { folder, read, names } = rig
  const leaseQueue = `${names.prefix}celeriac.beat.shop.${names.prefix}celery`
  const deleteQueues = async (...queues: string[]): Promise<void> => {
    const rabbit = await useTestRabbit()
    await rabbit.remove({ queues, exchanges: [] })
    await rabbit.close()
  }
  if (broker === 'rabbitmq') onTestFinished(() => deleteQueues(leaseQueue, `${leaseQueue}.times`))
  const setup = JSON.parse(rig.env.SHOP_SETUP) as object
  // On RabbitMQ there is no limit store.
  const env = { SHOP_SETUP: JSON.stringify({ ...setup, backend: null }), ...variables }
  const workers = new Map<string, ReturnType<typeof rig.launch>>()
  const listFlags = (name: string) => ['-A', 'turns', '-n', name, '-B', '-s', join(folder, name), ...flags]
  const launch = (name: string, ...more: string[]) =>
    rig.launch([...listFlags(name), ...more], { ...env, TURNS_WORKER: name })
  const start = async (name: string) => {
    const worker = launch(name)
    workers.set(name, worker)
    onTestFailed(() => void process.stderr.write(worker.output))
    await vi.waitFor(() => expect(worker.output).toMatch(/is ready, metrics|^error/m), patiently)
    expect(worker.output).toContain('is ready, metrics')
    return worker
  }
  /** Waits for further passes of the scheduler, by when it has recorded what it has fired. Gives its worker. */
  const findHolder = async () => {
    await rig.waitForLines('passes', read('passes').length + 4)
    const [name, pid] = read('passes').at(-1) as [string, number]
    return { name, pid, worker: workers.get(name) as ReturnType<typeof launch> }
  }
  const listFired = () => read('fired').map(([label]) => label)
  const waitForFiring = (label: unknown) => vi.waitFor(() => expect(listFired()).toContain(label), patiently)
  let turn = 0
  /** Makes the entry due once. */
  const beginTurn = (): number => {
    writeFileSync(join(folder, 'next'), JSON.stringify([++turn, Date.now() / 1_000]))
    renameSync(join(folder, 'next'), join(folder, 'turn'))
    return turn
  }
  const playTurn = () => waitForFiring(beginTurn())
  const helpers = { findHolder, listFired, waitForFiring, beginTurn, playTurn, deleteQueues }
  return { ...rig, ...helpers, env: { ...rig.env, ...env }, leaseQueue, launch, start }
}
