import { execFile } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, vi } from 'vitest'
import type { BrokerKind } from '../stock-celery.ts'
import type { Play } from './comparison.ts'
import { usePools } from './pools-rig.ts'
import { patiently } from './probe-rig.ts'

/** The application of `awaits.py`, whose coroutines wait at named gates. */
export async function useAwaits(broker: BrokerKind, play: Partial<Play> = {}) {
  const rig = await usePools(broker, play)
  /** Gives the id and the process of each call that has come to the gate. */
  const listAt = (gate: string): { id: string; pid: number }[] => {
    const file = join(rig.folder, `at-${gate}`)
    const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : []
    return lines.map((line) => line.split(' ')).map(([id = '', pid]) => ({ id, pid: Number(pid) }))
  }
  return {
    ...rig,
    listAt,
    start: (args: readonly string[] = []) => rig.start(['-A', 'awaits', '-c', '2', ...args]),
    open: (gate: string) => writeFileSync(join(rig.folder, gate), ''),
    waitAt: (gate: string, count: number) =>
      vi.waitUntil(() => listAt(gate).length >= count && listAt(gate), patiently),
    /** Sends calls with the ids `GATE-0`, `GATE-1` and so on. */
    sendMany: (task: string, gate: string, count: number, options = {}) =>
      Promise.all(
        Array.from({ length: count }, (_, index) => rig.send(`${gate}-${index}`, task, [gate], options)),
      ),
  }
}

export const getAll = (calls: readonly { get(options: object): Promise<unknown> }[]): Promise<unknown[]> =>
  Promise.all(calls.map((call) => call.get({ timeout: 120 }).catch(String)))

type Rig = Awaited<ReturnType<typeof useAwaits>>
type Report = Record<string, [state: string, result: string, journal: string[]]>

export async function drive({ env }: Rig, count: number, AWAITS_STYLE: string): Promise<Report> {
  const options = { cwd: import.meta.dirname, env: { ...env, AWAITS_STYLE }, maxBuffer: 2 ** 26 }
  const args = ['awaits_drive.py', String(count)]
  return JSON.parse((await promisify(execFile)(env.CELERIAC_PYTHON, args, options)).stdout) as Report
}

/** Expects the same of coroutines on our worker as of the same tasks with `def` on Celery's. */
export async function compareWithDef(broker: BrokerKind, count: number, play: Partial<Play> = {}) {
  const [stock, rig] = [await useAwaits(broker, play), await useAwaits(broker, play)]
  for (const { env } of play.withDjango === true ? [stock, rig] : [])
    await promisify(execFile)(env.CELERIAC_PYTHON, ['-m', 'django', 'migrate'], {
      cwd: import.meta.dirname,
      env,
    })
  const flags = ['-A', 'awaits', 'worker', '-c', '2', '--without-gossip', '--without-mingle']
  const celery = stock.run(stock.env.CELERIAC_PYTHON, ['-m', 'celery', ...flags], { AWAITS_STYLE: 'def' })
  const [theirs, worker] = [drive(stock, count, 'def'), rig.start()]
  const ours = worker.then(() => drive(rig, count, 'async'))
  await Promise.allSettled([theirs, ours])
  celery.child.kill('SIGTERM')
  expect(await ours).toEqual(await theirs)
  return { rig, worker: await worker, report: await ours }
}
