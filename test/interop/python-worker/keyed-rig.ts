import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, vi } from 'vitest'
import { python, type BrokerKind } from '../stock-celery.ts'
import type { Play } from './comparison.ts'
import { useGains } from './gains-rig.ts'
import { patiently } from './probe-rig.ts'

/** The application of `keyed.py`, and its scenes, which a plain Celery caller plays. */
export async function useKeyed(broker: BrokerKind, setup: Partial<Play> = {}) {
  const rig = await useGains(broker, setup)
  const open = (name: string): void => writeFileSync(join(rig.folder, `${name}.go`), '')
  const play = async (...scene: string[]): Promise<unknown[] | undefined> => {
    const caller = rig.run(setup.otherPython ?? python, ['keyed.py', ...scene])
    expect(await caller.closed, caller.output).toBe(0)
    return rig.read('seen').at(-1)
  }
  /** Gives, for each way to end, what the first call and its three duplicates got, and the number of runs. */
  const playDuplicates = async (hows: string[], end = (how: string): unknown => open(how)) => {
    const played = play('duplicates', ...hows)
    for (const how of hows) {
      await vi.waitFor(() => expect(rig.read('sent')).toContainEqual([how]), patiently)
      await rig.waitForLimited(3)
      await end(how)
    }
    await played
    const outcomes = rig.read('outcomes').slice(-hows.length)
    return Object.fromEntries(outcomes.map(([how, ...rest]) => [how, rest])) as Record<string, unknown>
  }
  const start = (name: string, ...args: string[]) => rig.start(name, '-A', 'keyed', '-c', '2', ...args)
  return { ...rig, open, play, playDuplicates, start }
}

/** The outcomes of calls that have all got the result of the call with this id. */
export function answeredBy(id: string): string[] {
  const value = `[Decimal('1.50'), '${id}']`
  return [value, value, value, `[${value}, 0]`]
}

export const failedWith = (error: string): unknown[] => [
  error,
  error,
  error,
  expect.stringContaining('Chord'),
]
