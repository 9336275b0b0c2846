import { FakeClock } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { JobThread } from '../src/threads/job-thread.ts'

/** The thread answers with the number of jobs that it has seen, so a new thread answers 1. */
const source = `
  import { parentPort } from 'node:worker_threads'
  let seen = 0
  parentPort.on('message', (job) => {
    if (job === 'crash') throw new Error('crashed')
    if (job !== 'hang') parentPort.postMessage({ result: ++seen })
  })`

function setup() {
  const clock = new FakeClock()
  const thread = new JobThread<string, number>({
    entry: new URL(`data:text/javascript,${encodeURIComponent(source)}`),
    worker: { execArgv: [] },
    clock,
    errorOf: (fault) => new Error(fault),
    longestJobMs: 1_000,
    idleMs: 100,
  })
  onTestFinished(() => thread.stop(new Error('stopped')))
  const run = (job: string, patienceMs?: number) => thread.run(job, patienceMs).catch(String)
  return { clock, run }
}

test('a job that hangs or crashes costs its thread, and the next job gets a new one', async () => {
  const { clock, run } = setup()
  expect(await run('count')).toBe(1)
  const ends = Promise.all([run('hang'), run('count'), run('crash'), run('count')])
  clock.advance(1_000)
  expect(await ends).toEqual(['Error: time', 1, 'Error: crash', 1])
})

test('a job that nobody waits for is not begun, and a late answer goes to no other caller', async () => {
  const { clock, run } = setup()
  const ends = Promise.all([run('count', 10), run('count', 10), run('count')])
  clock.advance(10)
  expect(await ends).toEqual(['Error: time', 'Error: time', 2])
})

test('a thread is kept between jobs until it has been idle for long', async () => {
  const { clock, run } = setup()
  expect([await run('count'), await run('count')]).toEqual([1, 2])
  clock.advance(100)
  expect(await run('count')).toBe(1)
})
