import { expect, test, vi } from 'vitest'
import { usePools } from './pools-rig.ts'
import { isRunning, patiently } from './probe-rig.ts'

test('prefork replaces a slow first child, awaits coroutines, confirms sends, and ends programs with their call', async () => {
  const { app, start, send, call, waitForFile, readFile } = await usePools('rabbitmq')
  const worker = await start([], 'slow child')
  expect(worker.output).toContain('worker_proc_alive_timeout has passed')

  expect(await call('fetch', 'fetch', [7])).toEqual([7, 'fetch'])
  await send('notify', 'notify', ['notified'])
  await waitForFile('notified')
  expect(await call('direct', 'await_directly')).toBe('awaited')
  await send('in-place', 'call_in_place')
  await waitForFile('item')
  await waitForFile('errback')
  expect(await call('awaiting', 'Awaiting')).toBe('awaited')
  expect(await call('in-context', 'InContext')).toContain('the task InContext has returned a coroutine')
  expect(await call('refused', 'send_to_full_queue')).toContain('MessageNacked')
  expect(await call('fork', 'spread', ['fork'])).toBe(3)
  expect(await call('spawn', 'spread', ['spawn'])).toBe(3)

  await send('cancelled', 'convert', ['cancelled'])
  const programs = [await readFile('program-cancelled')]
  await app.control.terminate('cancelled')
  expect(await readFile('state-cancelled')).toBe('REVOKED')
  expect(await call('late', 'convert', ['late'], { timeLimit: 1 })).toContain('TimeLimitExceeded')
  programs.push(await readFile('program-late'))
  await vi.waitFor(() => expect(programs.filter(isRunning)).toEqual([]), patiently)

  worker.child.kill('SIGUSR1')
  await vi.waitFor(() => expect(worker.output).toContain('LOCAL VARIABLES'), patiently)
  expect(worker.output).not.toContain('Debugger')
}, 300_000)
