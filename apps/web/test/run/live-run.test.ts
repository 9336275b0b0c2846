import { environmentManager, QueryObserver } from '@tanstack/react-query'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { api, ApiError } from '../../src/api/client.ts'
import { queryClient } from '../../src/api/queries.ts'
import { keepUpToDate, runKey, runQuery } from '../../src/run/live-run.ts'

const running = { id: 'r', state: 'running', operators: [{ id: 'fit', state: 'running', outputs: {} }] }
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

afterEach(() => {
  queryClient.clear()
  vi.restoreAllMocks()
  vi.useRealTimers()
})

test.each([
  ['the last event is late', 60_000],
  ['an earlier read answers after the last event', 0],
])('a run that events have ended is read again for its outputs, even if %s', async (_, endAfterMs) => {
  vi.useFakeTimers()
  vi.spyOn(api, 'getRun').mockImplementation(() => sleep(1_000).then(() => running))
  vi.spyOn(api, 'watchRun').mockImplementation(async function* () {
    yield { event: 'operator', data: { id: 'fit', state: 'succeeded', error: null } }
    await sleep(600)
    yield { event: 'run', data: { state: 'succeeded' } }
    await sleep(endAfterMs)
    yield { event: 'end', data: { state: 'succeeded' } }
  })
  queryClient.setQueryData(runKey('r'), running)
  keepUpToDate('r', new AbortController().signal)
  await vi.advanceTimersByTimeAsync(endAfterMs > 0 ? 1_000 : 2_000)
  expect(queryClient.getQueryState(runKey('r'))).toMatchObject({
    data: { state: 'succeeded' },
    isInvalidated: true,
  })
})

test.each([
  ['while the run is being read', 800],
  ['just after a read', 2_000],
])('an operator that ends %s gets its outputs while the run goes on', async (_, endAfterMs) => {
  vi.useFakeTimers()
  const stored = {
    id: 'r',
    state: 'running',
    operators: ['read', 'split', 'fit'].map((id) => ({ id, state: 'running', outputs: {} })),
  }
  const end = (index: number) => {
    const { id } = Object.assign(stored.operators[index], { state: 'succeeded', outputs: { 0: 'table' } })
    return { event: 'operator', data: { id, state: 'succeeded', error: null } }
  }
  const getRun = vi.spyOn(api, 'getRun').mockImplementation(() => {
    const answer = structuredClone(stored)
    return sleep(1_000).then(() => answer)
  })
  vi.spyOn(api, 'watchRun').mockImplementation(async function* () {
    yield end(0)
    await sleep(endAfterMs)
    yield end(1)
    await sleep(3_600_000)
  })
  queryClient.setQueryData(runKey('r'), structuredClone(stored))
  keepUpToDate('r', new AbortController().signal)
  await vi.advanceTimersByTimeAsync(60_000)
  expect(queryClient.getQueryData(runKey('r'))).toMatchObject(stored)
  expect(getRun).toHaveBeenCalledTimes(2)
})

const withOutputs = { ...running, operators: [{ id: 'fit', state: 'succeeded', outputs: { 0: 'table' } }] }

test.each([
  [503, 2],
  [404, 1],
])('if the read of new outputs fails with %i, there are %i reads', async (status, reads) => {
  vi.useFakeTimers()
  const getRun = vi.spyOn(api, 'getRun').mockResolvedValue(withOutputs)
  getRun.mockRejectedValueOnce(new ApiError(status, {}))
  vi.spyOn(api, 'watchRun').mockImplementation(async function* () {
    yield { event: 'operator', data: { id: 'fit', state: 'succeeded', error: null } }
    await sleep(3_600_000)
  })
  queryClient.setQueryData(runKey('r'), running)
  keepUpToDate('r', new AbortController().signal)
  await vi.advanceTimersByTimeAsync(60_000)
  expect(getRun).toHaveBeenCalledTimes(reads)
})

test('the last read of a run is repeated until the server is back', async () => {
  vi.useFakeTimers()
  // Outside a browser, queries would set no timers.
  environmentManager.setIsServer(() => false)
  onTestFinished(() => environmentManager.setIsServer(() => true))
  const send = vi.spyOn(api, 'send').mockRejectedValue(new ApiError(503, {}))
  queryClient.setQueryData(runKey('r'), running)
  onTestFinished(new QueryObserver(queryClient, runQuery('r')).subscribe(() => {}))
  void queryClient.invalidateQueries({ queryKey: runKey('r') })
  await vi.advanceTimersByTimeAsync(60_000)
  send.mockClear().mockResolvedValue(withOutputs)
  await vi.advanceTimersByTimeAsync(60_000)
  expect(queryClient.getQueryData(runKey('r'))).toEqual(withOutputs)
  expect(send).toHaveBeenCalledOnce()
})
