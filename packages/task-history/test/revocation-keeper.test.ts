import { silentLogger, systemClock } from '@celeriac/runtime'
import { expect, onTestFinished, test } from 'vitest'
import { plainSetup } from '../../queue/test/worker/plain/plain-setup.ts'
import { RevocationKeeper } from '../src/revocation-keeper.ts'

async function setup() {
  const plain = await plainSetup()
  const started: string[] = []
  plain.task('note', (_args, _kwargs, { request }) => void started.push(request.id))
  const history = { ids: [] as string[], isDown: false, reads: 0 }
  const listRevocations = async () => {
    // The database answers later than any worker.
    for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate)
    history.reads++
    if (history.isDown) throw new Error('unreachable')
    return history.ids
  }
  const startKeeper = async (more = {}) => {
    const deps = {
      ...more,
      taskBroker: await plain.connect(),
      topology: plain.topology,
      clock: systemClock,
      logger: silentLogger(),
    }
    const keeper = new RevocationKeeper({ ...deps, history: { listRevocations }, name: 'scheduler' })
    onTestFinished(() => keeper.stop())
    await keeper.start()
    await expect.poll(() => history.reads).toBeGreaterThan(0)
  }
  const expectOnlyOtherRuns = async (startWorkers: () => Promise<unknown>) => {
    for (const id of ['revoked', 'other']) await plain.call('note', [], { task_id: id })
    await startWorkers()
    await expect
      .poll(() => Promise.all(['revoked', 'other'].map(plain.stateOf)))
      .toEqual(['REVOKED', 'SUCCESS'])
    expect(started).toEqual(['other'])
  }
  return { ...plain, history, startKeeper, expectOnlyOtherRuns }
}

test.each([1, 3])(
  'a call that was revoked while no worker was up does not run when %i start',
  async (count) => {
    const { history, startKeeper, startWorker, expectOnlyOtherRuns } = await setup()
    await startKeeper()
    history.ids = ['revoked']
    await expectOnlyOtherRuns(() => Promise.all(Array.from({ length: count }, () => startWorker())))
  },
)

test('a worker asks the scheduler even when another worker answers', async () => {
  const { history, startKeeper, startWorker, expectOnlyOtherRuns } = await setup()
  await startWorker({ queues: [] })
  await startKeeper()
  history.ids = ['revoked']
  await expectOnlyOtherRuns(startWorker)
})

test('workers get the previous list while the database is unreachable', async () => {
  const { history, startKeeper, startWorker, expectOnlyOtherRuns } = await setup()
  history.ids = ['revoked']
  await startKeeper()
  history.isDown = true
  await expectOnlyOtherRuns(startWorker)
})

test('a scheduler that starts sends the revocations to running workers, oldest first', async () => {
  const { history, startKeeper, startWorker, control } = await setup()
  await startWorker()
  history.ids = ['newer', 'older']
  await startKeeper()
  await expect.poll(() => control('revoked')).toEqual(['older', 'newer'])
})

test('the engine gets the stored revocations and those that anybody broadcasts', async () => {
  const { history, startKeeper, startWorker, control } = await setup()
  const heard: unknown[] = []
  history.ids = ['stored']
  await startKeeper({ onRevoked: async (revocation) => void heard.push(revocation) })
  await expect.poll(() => heard).toContainEqual({ ids: ['stored'], terminate: false })
  await startWorker()
  await control('revoke', { task_id: 'broadcast', terminate: 1 })
  await expect.poll(() => heard).toContainEqual({ ids: ['broadcast'], terminate: true })
})
