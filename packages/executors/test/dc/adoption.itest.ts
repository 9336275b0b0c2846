import { expect, test } from 'vitest'
import { result, setup } from './scripted-cluster.ts'

const succeeded = { status: 'succeeded', result }

/** A job that a worker has submitted and left. */
async function leftJob() {
  const world = await setup()
  const running = world.worker().run(world.first)
  await running.reaches('pending')
  await running.ends('handBack')
  return world
}

test.each(['first', 'second'] as const)(
  'a job that was handed back is adopted by the %s attempt',
  async (which) => {
    const world = await leftJob()
    const worker = world.worker()
    const running = worker.run(world[which])
    await running.reaches('pending')
    await world.finish(world.first)
    expect(await running.outcome).toEqual(succeeded)
    expect(world.cluster.jobs).toHaveLength(1)
    expect(await worker.metrics()).toContain('celeriac_dc_jobs_adopted_total{platform="big"} 1')
  },
)

test('a job that ended unwatched gives its result, even while its platform is away', async () => {
  const { cluster, first, second, finish, worker } = await leftJob()
  await finish(first)
  cluster.isAway = true
  expect(await worker().run(second).outcome).toEqual(succeeded)
})

test('a retry or a rerun has a job of its own, and the earlier one is asked to stop', async () => {
  const { cluster, second, folder, worker } = await leftJob()
  await worker()
    .run({ ...second, workKey: '1.1' })
    .reaches('pending')
  expect(cluster.jobs).toHaveLength(2)
  expect(await folder.read('stop')).toBe('attempt 2 replaces it')
})

test('a job that was asked to stop is not adopted', async () => {
  const { cluster, second, folder, worker } = await leftJob()
  await folder.askToStop('revoked')
  await worker().run(second).reaches('pending')
  expect(cluster.jobs).toHaveLength(2)
})

test('a job that is stopped just as it is adopted is replaced, at no cost of a retry', async () => {
  const { cluster, second, folder, finish, worker } = await leftJob()
  const running = worker().run(second)
  await running.reaches('pending')
  await folder.askToStop('revoked')
  await cluster.stop('0')
  await expect.poll(() => cluster.jobs).toHaveLength(2)
  await finish(second)
  expect(await running.outcome).toEqual(succeeded)
})

test('a job that was lost with its worker before it began is submitted again', async () => {
  const { cluster, first, worker } = await leftJob()
  cluster.jobs[0]!.state = 'lost'
  await worker().run(first).reaches('pending')
  expect(cluster.jobs).toHaveLength(2)
})

test('a worker that was believed lost does not stop the job that its successor holds', async () => {
  const { cluster, first, second, folder, worker } = await setup()
  const zombie = worker().run(first)
  await zombie.reaches('pending')
  const successor = worker().run(second)
  await successor.reaches('pending')
  await zombie.ends('cancel')
  expect([cluster.jobs[0]!.state, await folder.read('stop')]).toEqual(['running', null])
  await successor.ends('cancel')
  expect([cluster.jobs[0]!.state, await folder.read('stop')]).toEqual(['stopped', 'enough'])
})

test('the attempt is on record before it is sent, so a worker that never hears the answer leaves one job', async () => {
  const { cluster, first, folder, finish, worker } = await setup()
  cluster.onSubmit = () => new Promise(() => {})
  worker().run(first)
  await expect.poll(() => cluster.jobs).toHaveLength(1)
  expect(await folder.read('record')).toContain(first.attemptId)
  const running = worker().run(first)
  await running.reaches('pending')
  await finish(first)
  expect(await running.outcome).toEqual(succeeded)
  expect(cluster.jobs).toHaveLength(1)
})

test('a submission whose answer was lost is found, though it has taken the last place', async () => {
  const { cluster, first, worker } = await setup()
  cluster.places = 1
  cluster.onSubmit = async () => void (cluster.isAway = true)
  const running = worker().run(first)
  await running.reaches('waiting_for_platform')
  cluster.isAway = false
  await running.reaches('pending')
  expect(cluster.jobs).toHaveLength(1)
})

test.each([
  ['has forgotten it', 'unknown', 'claim'],
  ['knows only its double', 'finished', 'double'],
] as const)('a job is followed by its files when the platform %s', async (_, state, file) => {
  const { cluster, first, folder, finish, worker } = await leftJob()
  await folder.write(file, '{}')
  await folder.write('pulse', '{}')
  cluster.jobs[0]!.state = state
  const running = worker().run(first)
  await running.reaches('running')
  await finish(first)
  expect(await running.outcome).toEqual(succeeded)
})

test('a poll does not adopt the answer of the poll before it, and is no failed job', async () => {
  const { cluster, first, second, folder, worker } = await setup()
  const { run, metrics } = worker()
  const poll = run(first)
  await poll.reaches('pending')
  await folder.write('outcome', JSON.stringify({ error: { code: 'TASK_NOT_YET', message: 'soon' } }))
  cluster.jobs[0]!.state = 'finished'
  expect(await poll.outcome).toMatchObject({ failure: { code: 'TASK_NOT_YET' }, retryable: false })
  expect(await metrics()).toContain('celeriac_dc_jobs_ended_total{platform="big",outcome="failed"} 0')
  await run(second).reaches('pending')
  expect(cluster.jobs).toHaveLength(2)
})
