import { processTree } from '@celeriac/runtime'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { lodgerDir, lodgers, signalAll } from '../../support/lodger.ts'
import { Platform } from '../../support/platform.ts'
import { cliPath } from '../../support/processes.ts'

let platform: Platform

beforeAll(async () => {
  platform = await Platform.create('distributed')
  platform.env['CELERIAC_ALGORITHMS_DIR'] = lodgerDir
  await platform.start({ schedulers: 1, workers: 0 })
})
afterAll(() => platform?.destroy())

const sleeping = (name: string, seconds: number): string =>
  JSON.stringify({
    name,
    dag: {
      operator_list: ['nap'],
      operator_rels: {},
      operator_details: { nap: { algo_name: 'algo_local_test_sleep', params: { seconds } } },
    },
  })

const untilRunning = async (id: string, worker?: string): Promise<string> => {
  await expect
    .poll(
      async () => {
        const [operator] = (await platform.api.run(id)).operators
        return operator!.state === 'running' && operator!.worker !== worker
      },
      { timeout: 60_000, interval: 50 },
    )
    .toBe(true)
  return (await platform.api.run(id)).operators[0]!.worker!
}

test('scripts find the ready line of a scheduler as text on standard output', async () => {
  const { process: scheduler, url } = platform.schedulers[0]!
  await expect.poll(() => scheduler.stdout).toBe(`scheduler is ready at ${url}\n`)
})

/** Runs a command on a terminal, closes that at the end of its own input, and exits as the command does. */
const terminalSource = `
import os, pty, sys
pid, terminal = pty.fork()
if pid == 0:
    os.execvp(sys.argv[1], sys.argv[1:])
sys.stdin.read()
os.close(terminal)
sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
`

test.each([
  ['stops a worker in good order', 'env', 'stopping; a second signal aborts'],
  ['does not stop a worker under nohup', 'nohup', 'SIGHUP is ignored'],
])('a terminal that closes %s', async (_, starter, message) => {
  const file = join(platform.scratchDir, `${starter}.log`)
  const command = [
    'sh',
    '-c',
    'exec "$@" >"$0" 2>&1',
    file,
    starter,
    process.execPath,
    cliPath,
    'worker',
    '-c',
    '1',
  ]
  const terminal = spawn(process.env['CELERIAC_PYTHON'] ?? 'python3', ['-c', terminalSource, ...command], {
    env: { ...process.env, ...platform.env, CELERIAC_HTTP_PORT: '0', CELERIAC_LOG_LEVEL: 'info' },
  })
  const exited = once(terminal, 'exit')
  onTestFinished(async () => {
    if (terminal.exitCode === null) signalAll(await processTree(terminal.pid!), 'SIGKILL')
  })
  const log = (): Promise<string> => readFile(file, 'utf8')
  await expect.poll(log).toMatch(/^worker \S+ is ready/m)
  terminal.stdin.end()
  await expect.poll(log).toContain(message)
  if (starter === 'nohup')
    signalAll(await processTree(terminal.pid!).then((pids) => pids.slice(1)), 'SIGTERM')
  expect(await exited, await log()).toEqual([0, null])
})

test('the first SIGTERM lets the running attempt finish, and the worker ends by itself', async () => {
  const worker = await platform.startWorker(1, [], { CELERIAC_LOG_LEVEL: 'info' })
  const { id } = await platform.api.submit(sleeping('drain', 2))
  await untilRunning(id)
  // Whoever reads its log may have ended by the same signal.
  worker.child.stderr?.destroy()
  worker.signal('SIGTERM')
  expect((await platform.api.waitFor(id, ['succeeded'], 30_000)).operators[0]).toMatchObject({ attempt: 1 })
  expect((await worker.exited).code).toBe(0)
})

test('signals to all processes, the worker last, cost no retry and leave no folder behind', async () => {
  const [temporary, file] = [join(platform.scratchDir, 't'), join(platform.scratchDir, 'go')]
  await mkdir(temporary)
  const folders = async (): Promise<string[]> =>
    (await readdir(temporary)).filter((name) => name.startsWith('celeriac-'))
  const start = (name: string) => platform.startWorker(2, ['--name', name], { TMPDIR: temporary })
  const { id } = await platform.api.submit(
    lodgers({ alone: { until: file }, starter: { until: file, by: 'program' } }),
  )
  const operators = async () => (await platform.api.run(id)).operators
  const patience = { timeout: 60_000 }
  const startAndSignal = async (name: string, signal: NodeJS.Signals) => {
    const worker = await start(name)
    const waiting = { worker: name, progress: { message: 'waiting' } }
    await expect.poll(operators, patience).toMatchObject([waiting, waiting])
    expect(await folders()).toHaveLength(1)
    // The worker, the Python parent, two children, and the program.
    await expect
      .poll(async () => (await processTree(worker.child.pid!)).length, patience)
      .toBeGreaterThanOrEqual(5)
    signalAll((await processTree(worker.child.pid!)).toReversed(), signal)
    return worker
  }
  await (
    await startAndSignal('killed@test', 'SIGKILL')
  ).exited
  expect(await folders()).toHaveLength(1)
  const stopped = await startAndSignal('stopped@test', 'SIGTERM')
  await writeFile(file, '')
  expect((await stopped.exited).code).toBe(0)
  expect(await folders()).toEqual([])
  const next = await start('next@test')
  expect((await platform.api.waitFor(id, ['succeeded'], 60_000)).operators).toMatchObject([
    { attempt: 1, worker: 'stopped@test' },
    { attempt: 1, worker: 'next@test' },
  ])
  await next.stop()
})

test('the second SIGTERM aborts, and another worker takes the same attempt over', async () => {
  const first = await platform.startWorker(1, ['--name', 'first@test'], { CELERIAC_LOG_LEVEL: 'info' })
  const { id } = await platform.api.submit(sleeping('abort', 600))
  const holder = await untilRunning(id)
  expect(holder).toBe('first@test')
  first.signal('SIGTERM')
  // Two signals that are pending at once arrive as one.
  await expect.poll(() => first.output).toContain('stopping; a second signal aborts')
  // Draining: it takes nothing new and says that it is not ready, while the attempt goes on.
  expect(first.isRunning).toBe(true)
  expect((await platform.api.run(id)).operators[0]!.state).toBe('running')
  first.signal('SIGTERM')
  await first.exited
  await platform.startWorker(1, ['--name', 'second@test'])
  expect(await untilRunning(id, 'first@test')).toBe('second@test')
  expect((await platform.api.run(id)).operators[0]).toMatchObject({ attempt: 1 })
  await platform.api.json('POST', `/api/v1/runs/${id}/cancel`)
  expect((await platform.api.waitFor(id, ['cancelled'], 30_000)).state).toBe('cancelled')
})
