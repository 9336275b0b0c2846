import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Fleet } from '../support/fleet.ts'
import {
  allHandedOver,
  aRun,
  executions,
  finished,
  holderOf,
  startImpatientFleet,
  tooLongS,
} from './long-operators.ts'

/** It is cancelled before. */
const endlessS = 3_600

let fleet: Fleet

beforeAll(async () => {
  fleet = await startImpatientFleet(3, 1)
})
afterAll(() => fleet?.destroy())

test('an operator that outlives the acknowledgement timeout of the broker is executed once', async () => {
  const id = await aRun(fleet, tooLongS)
  // It runs, and the broker has nothing of it any more.
  await expect.poll(() => allHandedOver(fleet)).toBe(1)
  expect(await executions(fleet, id, 'ended')).toEqual([])
  expect(await finished(fleet, id)).toEqual({ state: 'succeeded', operators: [{ attempt: 1 }] })
  expect(await executions(fleet, id)).toHaveLength(1)
  expect(await executions(fleet, id, 'ended')).toHaveLength(1)
})

test('what was handed over to a worker that stops, or is killed, is executed by another one', async () => {
  const before = await allHandedOver(fleet)
  const ids = [await aRun(fleet, endlessS), await aRun(fleet, endlessS)] as const
  await expect.poll(() => allHandedOver(fleet)).toBe(before + 2)
  const [stopped, killed] = [await holderOf(fleet, ids[0]), await holderOf(fleet, ids[1])]
  await stopped.process.stop()
  await expect.poll(() => executions(fleet, ids[0])).toMatchObject([{ attempt: 1 }, { attempt: 2 }])
  await killed.kill()
  stopped.startAgain()
  await expect.poll(() => executions(fleet, ids[1])).toMatchObject([{ attempt: 1 }, { attempt: 2 }])
  const { api } = fleet.schedulers[0]!
  for (const id of ids) await api.request('POST', `/api/v1/runs/${id}/cancel`)
  for (const id of ids) await api.waitFor(id, ['cancelled'])
})
