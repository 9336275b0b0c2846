import { afterAll, beforeAll, expect, test } from 'vitest'
import { Takeovers } from './takeovers.ts'

let takeovers: Takeovers

beforeAll(async () => {
  takeovers = await Takeovers.start()
})
afterAll(() => takeovers?.fleet.destroy())

test('the broker expects a heartbeat every second from each worker and scheduler that consumes', async () => {
  const { rabbit, members } = takeovers.fleet
  const listHeartbeats = async () =>
    (await rabbit.ctl('list_connections', 'timeout', 'client_properties', '--no-table-headers'))
      .split('\n')
      .filter((line) => line.includes('connection_name') && !line.includes('(publishing)'))
      .map((line) => Number.parseInt(line))
  await expect.poll(listHeartbeats).toEqual(members.map(() => 1))
})

// A freeze is the hardest case: only missed heartbeats reveal it, and the process comes back with what it held.
// takeover.slow.ts also kills processes and cuts them off.
test('what a frozen worker ran runs elsewhere, and ends also when the first one comes back', async () => {
  await takeovers.ofWorker('frozen')
})

test('runs of a frozen scheduler go on under another one, and end also when the first one comes back', async () => {
  await takeovers.ofScheduler('frozen')
})

test('after all of it every run has ended right, every operator has taken effect once, and nothing is left behind', async () => {
  expect((await takeovers.prove()).violations).toEqual([])
})
