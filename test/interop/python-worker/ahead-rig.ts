import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, vi } from 'vitest'
import type { BrokerKind } from '../stock-celery.ts'
import { usePools } from './pools-rig.ts'
import { patiently } from './probe-rig.ts'

/** The application of `ahead.py`. The ids of its calls are numbers, in the order of sending. */
export async function useAhead(broker: BrokerKind, task: 'early' | 'late') {
  const rig = await usePools(broker)
  const sent: string[] = []
  const readRuns = (): string[][] => {
    const file = join(rig.folder, 'steps')
    const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : []
    return lines.map((line) => line.split(' '))
  }
  const listRun = (): string[] => readRuns().map(([id = '']) => id)
  const sendBatch = async (how: string): Promise<void> => {
    const ids = Array.from({ length: 200 }, () => String(sent.push(String(sent.length + 1))))
    await Promise.all(ids.map((id) => rig.send(id, task, [how])))
  }
  return {
    ...rig,
    readRuns,
    sendBatch,
    start: (...args: string[]) => rig.start(['-A', 'ahead', '--prefetch-multiplier', '64', ...args]),
    letGo: () => writeFileSync(join(rig.folder, 'go'), ''),
    /** Sends calls until one has found others behind it in its child, and gives its id. */
    provoke: async (how: 'wait' | 'exit' | 'pass'): Promise<number> => {
      const isChosen = (): boolean => existsSync(join(rig.folder, how))
      while (!isChosen()) {
        await sendBatch(how)
        await vi.waitUntil(() => isChosen() || listRun().length >= sent.length, patiently)
      }
      return Number(await rig.readFile(`chosen-${how}`))
    },
    expectEachOnce: (except: string[] = []) =>
      vi.waitFor(
        () => expect(listRun().toSorted()).toEqual(sent.filter((id) => !except.includes(id)).toSorted()),
        patiently,
      ),
  }
}
