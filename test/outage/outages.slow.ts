import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Member } from '../support/fleet.ts'
import { SettableClock } from '../support/settable-clock.ts'
import { allOutages } from './outage-kinds.ts'
import { Outages } from './outages.ts'

let outages: Outages
let clock: SettableClock
let clockDirectory: string

beforeAll(async () => {
  clockDirectory = await mkdtemp(join(tmpdir(), 'celeriac-clock-'))
  clock = await SettableClock.create(join(clockDirectory, 'offset'))
  outages = await Outages.start({ schedulers: 2, env: clock.env })
})
afterAll(async () => {
  await outages?.destroy()
  await rm(clockDirectory, { recursive: true, force: true })
})

test.each(allOutages)('$name: both schedulers refuse, then all goes on', (outage) =>
  outages.expectRecoveryFrom(outage),
)

test('clocks jump an hour ahead and two hours back: what runs is neither timed out nor forgotten', async () => {
  const id = await outages.submit(3)
  const { api } = outages.fleet.schedulers[0]!
  await expect
    .poll(async () => (await api.run(id)).operators.find((each) => each.id === 'a')?.state)
    .toBe('running')
  for (const hours of [1, -1]) {
    await clock.set(hours * 3_600)
    for (const member of outages.fleet.members) {
      await expect.poll(() => hoursAhead(member)).toBe(hours)
      await expect.poll(async () => (await member.readiness()).status).toBe(200)
    }
    // What is measured by the time of day goes on as if nothing had happened.
    const made = await api.json<{ created_at: string }>('GET', `/api/v1/runs/${await outages.submit(0)}`)
    expect(Math.abs(Date.parse(made.created_at) - Date.now())).toBeLessThan(600_000)
  }
  await outages.expectAllToSucceed()
  expect((await api.run(id)).operators.map(({ attempt }) => attempt)).toEqual([1, 1])
  await clock.set(0)
})

test('the ledger holds after all of it', () => outages.expectLedgerToHold(allOutages.length))

/** By the `Date` of its answers, which is the time of day that its process is told. */
async function hoursAhead({ url }: Member): Promise<number> {
  const answer = await fetch(`${url}/healthz`)
  await answer.arrayBuffer()
  return Math.round((Date.parse(answer.headers.get('date') ?? '') - Date.now()) / 3_600_000)
}
