import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, vi } from 'vitest'
import type { BrokerKind } from '../stock-celery.ts'
import type { Play } from './comparison.ts'
import { patiently, useProbes } from './probe-rig.ts'

/** The application of `gains.py`. */
export async function useGains(broker: BrokerKind, play: Partial<Play> = {}) {
  const rig = await useProbes(broker, play)
  const read = (name: string): unknown[][] => {
    const file = join(rig.folder, name)
    const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : []
    return lines.map((line) => JSON.parse(line) as unknown[])
  }
  const queue = rig.app.queue(`${rig.names.prefix}celery`)
  return {
    ...rig,
    read,
    go: () => writeFileSync(join(rig.folder, 'go'), ''),
    start: (name: string, ...args: string[]) => rig.start(['-A', 'gains', '-n', `${name}@test`, ...args]),
    waitForLines: (name: string, count: number) =>
      vi.waitFor(() => expect(read(name).length).toBeGreaterThanOrEqual(count), patiently),
    waitForLimited: (limited: number) =>
      vi.waitFor(async () => expect(await queue.counts()).toMatchObject({ limited }), patiently),
  }
}
