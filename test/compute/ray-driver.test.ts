/** No Ray runs here: the driver talks to a recording of our own run against a real one. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { createRayDriver } from '../../packages/executors/src/dc/ray/ray-driver.ts'
import { fits } from '../../packages/executors/src/dc/ray/ray-room.ts'
import { toPipPackages } from '../../packages/executors/src/dc/ray/ray-requirements.ts'
import { statusOfRayJob } from '../../packages/executors/src/dc/ray/ray-status.ts'
import { recordingPath, serveExchanges, tellRayStory, type Exchange } from './ray-story.ts'

test('the driver sends what a real Ray was sent, and understands its answers', async () => {
  const left = JSON.parse(readFileSync(recordingPath, 'utf8')) as Exchange[]
  const url = await serveExchanges(async (request) => {
    expect(request).toEqual(left[0]?.request)
    return left.shift()!
  })
  await tellRayStory(url, 1)
  expect(left).toEqual([])
})

test('a dashboard that fails to look something up is away; a cluster that scales is not asked for room', async () => {
  const url = await serveExchanges(async () => ({ status: 500, text: 'no control store' }))
  const job = { resources: {}, usesSpark: false }
  await expect(createRayDriver({ url }).room(job)).rejects.toMatchObject({ code: 'EXECUTOR_UNAVAILABLE' })
  expect(await createRayDriver({ url, autoscaling: true }).room(job)).toEqual({ fits: 'now' })
})

test('what several machines have left does not add up to a place', () => {
  const machine = { CPU: 1, GPU: 0, memory: 100 }
  expect(fits({ CPU: 2, GPU: 0, memory: 0 }, [machine, machine])).toBe(false)
  const half = { CPU: 0.5, GPU: 0, memory: 60 }
  expect([[half], [half, half]].map((others) => fits(half, [machine, machine], others))).toEqual([
    true,
    false,
  ])
})

test('a job with a GPU waits for the jobs that hold one, and for no others', () => {
  const machines = [{ CPU: 4, GPU: 1, memory: 0 }]
  const [plain, onGpu] = [
    { CPU: 1, GPU: 0, memory: 0 },
    { CPU: 1, GPU: 1, memory: 0 },
  ]
  expect([fits(onGpu, machines, [plain, plain]), fits(onGpu, machines, [onGpu])]).toEqual([true, false])
})

test('requirements keep their extras, versions and markers, and Celeriac itself is never installed', () => {
  const given = [
    'holidays==0.60',
    'a_b[x, y] >=1, <2.*',
    "c; python_version < '3.10' and (os_name == 'posix')",
  ]
  expect(toPipPackages([...given, 'Celeriac>=0.2']).slice(0, 4)).toEqual([...given, 'cloudpickle'])
})

test.each([
  '-r other.txt',
  '--index-url=http://127.0.0.1/simple',
  'a @ http://user:secret@127.0.0.1/a.whl',
  './a',
  'a-1-py3-none-any.whl',
  'a==${VERSION}',
  'a\n--pre',
  "a; os_name == 'posix' --no-binary a",
])('the requirement %j is refused', (text) => {
  expect(() => toPipPackages([text])).toThrow(/^requirement 1 is not a package name/)
})

test.each([
  ['JOB_SUPERVISOR_ACTOR_DIED', 'lost'],
  ['JOB_SUPERVISOR_ACTOR_UNSCHEDULABLE', 'unschedulable'],
  ['RUNTIME_ENV_SETUP_FAILURE', 'failed'],
])('a job that failed with %s is %s', (type, state) => {
  expect(statusOfRayJob({ status: 'FAILED', error_type: type, message: 'why' })).toEqual({
    state,
    reason: 'why',
  })
})
