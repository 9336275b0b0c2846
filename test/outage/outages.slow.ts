import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import type { Member } from '../support/fleet.ts'
import { SettableClock } from '../support/settable-clock.ts'
import { DatabaseDrill } from './database-drill.ts'
import { allOutages, frozenDatabase } from './outage-kinds.ts'
import { Outages } from './outages.ts'

let outages: Outages
let clock: SettableClock
let clockDirectory: string

beforeAll(async () => {
  clockDirectory = await mkdtemp(join(tmpdir(), 'celeriac-clock-'))
  clock = await SettableClock.create(join(clockDirectory, 'offset'))
  outages = await Outages.start({ schedulers: 2, env: { ...clock.env, CELERIAC_TRUST_PROXY: 'true' } })
})
afterAll(async () => {
  await outages?.destroy()
  await rm(clockDirectory, { recursive: true, force: true })
})

test('the database hangs: both schedulers predict, and its alert is the only one', async () => {
  const drill = new DatabaseDrill()
  onTestFinished(() => drill.stop())
  await drill.start(outages)
  const since = Date.now()
  await outages.expectRecoveryFrom(frozenDatabase, async () => {
    await drill.expectOnlyPredictionsAndScrapes()
    await drill.expectOnlyAlert('CeleriacDatabaseUnavailable', since)
  })
  await drill.expectNoFailedPrediction()
})

test('a scheduler that alone loses the database leaves the rotation', async () => {
  const { schedulers } = outages.fleet
  const check = () =>
    Promise.all(schedulers.map(async ({ url }) => (await fetch(`${url}/readyz?for=predictions`)).status))
  schedulers[0]!.cutOff('database')
  await expect.poll(check).toEqual([503, 200])
  schedulers[0]!.join('database')
  await expect.poll(check).toEqual([200, 200])
})

test.each(allOutages.filter((outage) => outage !== frozenDatabase))(
  '$name: both schedulers refuse, then all goes on',
  (outage) => outages.expectRecoveryFrom(outage),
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

test('every scheduler lists work that fits no live worker, whichever owns its run', async () => {
  const { schedulers } = outages.fleet
  const worker = await outages.fleet.add('worker', { CELERIAC_CONNECTION_SHOP: outages.fleet.postgres.url })
  await worker.ready()
  await worker.process.stop()
  const read = { algo_name: 'algo_local_read_sql', params: { connection: 'shop', query: 'select 1' } }
  const dag = { operator_list: ['read'], operator_rels: {}, operator_details: { read } }
  await schedulers[0]!.api.submit(JSON.stringify({ name: 'orders', dag }))
  const item = {
    kind: 'no_fitting_worker',
    subject: 'orders',
    message: expect.stringContaining('connection:shop'),
  }
  for (const { api } of schedulers)
    await expect
      .poll(async () => (await api.json('GET', '/api/v1/attention')).items)
      .toContainEqual(expect.objectContaining(item))
  const scrapes = await Promise.all(
    schedulers.map(async ({ api }) => (await api.request('GET', '/metrics')).text()),
  )
  expect(scrapes.join('')).toContain(
    'without_worker{team="default",executor="local",needs="connection:shop"} 1',
  )
})

/** By the `Date` of its answers, which is the time of day that its process is told. */
async function hoursAhead({ url }: Member): Promise<number> {
  const answer = await fetch(`${url}/healthz`)
  await answer.arrayBuffer()
  return Math.round((Date.parse(answer.headers.get('date') ?? '') - Date.now()) / 3_600_000)
}
