/** What a retry, a rerun and a replacement take over from the work that went before, on a whole scheduler. */
import { failed, succeeded } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Installation, patience } from './installation.ts'

const site = new Installation()
beforeAll(() => site.start())
afterAll(() => site.stop())

const step = { algo_name: 'algo_local_pass_through' }
const cleanup = { ...step, trigger_rule: 'finally' }
const retries = { max: 1, backoff: '1ms' }
const start = async (name: string, body = {}): Promise<string> =>
  (await site.call('POST', `dags/${name}/runs`, body)).id

/** Registers a DAG whose operators run one after the other. */
function register(name: string, operators: Record<string, object>, top: object = {}) {
  const details = Object.entries(operators).map(([id, operator], index, all) => [
    id,
    { ...operator, depends_on: all.slice(0, index).map(([before]) => before) },
  ])
  const dag = { operator_details: Object.fromEntries(details) }
  return site.call('POST', 'dags', JSON.stringify({ name, parameters: {}, ...top, dag }))
}

function failOnce(operatorId: string): void {
  site.scripts.set(operatorId, () => (site.scripts.delete(operatorId), failed(false)))
}

/** Keeps the operator running until the returned function is called. */
function hold(operatorId: string): () => void {
  let release!: () => void
  const released = new Promise<void>((resolve) => (release = resolve))
  site.scripts.set(operatorId, () => released.then(succeeded))
  return release
}

const countAttempts = (runId: string, ...ids: string[]) => ids.map((id) => site.attempts(runId, id).length)
const waitForAttempt = (runId: string, id: string) =>
  expect.poll(() => site.attempts(runId, id), patience).not.toEqual([])
const statesOf = async (runId: string) => (await site.store.findRun(runId))!.tasks.map(({ state }) => state)

test.each(['retry', 'rerun'])('a %s resumes the failed child and grandchild', async (how) => {
  await register('inner', { append: step, flaky: step }, { max_active_runs: 1 })
  await register('middle', { call: { run: 'inner' } })
  await register('outer', { call: { run: 'middle', ...(how === 'retry' && { retries }) } })
  failOnce('flaky')
  const id = await start('outer')
  if (how === 'rerun') {
    await site.waitFor(id, 'failed')
    await site.call('POST', `runs/${id}/rerun`, {})
  }
  await site.waitFor(id, 'succeeded')
  const [middle = ''] = await site.childrenOf(id)
  const [inner = ''] = await site.childrenOf(middle)
  expect(countAttempts(inner, 'append', 'flaky')).toEqual([1, 2])
})

test('the cleanup of a cancelled run begins after that of its child, and a rerun resumes the child', async () => {
  await register('busy', { work: step, tidy: cleanup })
  await register('patient', { call: { run: 'busy' }, next: step, last: cleanup })
  const [finishWork, finishTidy] = [hold('work'), hold('tidy')]
  const id = await start('patient')
  const [child = ''] = await site.childrenOf(id)
  await waitForAttempt(child, 'work')
  await site.call('POST', `runs/${id}/cancel`, {})
  await site.waitFor(child, 'cancelling')
  finishWork()
  await waitForAttempt(child, 'tidy')
  expect(await statesOf(id)).toEqual(['waiting', 'cancelled', 'pending'])
  finishTidy()
  await site.waitFor(id, 'cancelled')
  expect(countAttempts(id, 'last')).toEqual([1])
  await site.call('POST', `runs/${id}/rerun`, {})
  await site.waitFor(id, 'succeeded')
  expect(await site.childrenOf(id)).toEqual([child])
})
