import { fork, type ChildProcess } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import { ApiClient } from '../../support/api-client.ts'
import { freePort } from '../../support/processes.ts'
import { until } from '../../support/until.ts'

/** Runs inside the scheduler. Loading the program is no stall, so the watch begins with the first connection. */
const probe = `
  import { subscribe } from 'node:diagnostics_channel'
  import { readFileSync } from 'node:fs'
  import { monitorEventLoopDelay } from 'node:perf_hooks'
  const delays = monitorEventLoopDelay({ resolution: 20 })
  subscribe('net.client.socket', () => delays.enable())
  process.on('message', () => {
    const kib = parseInt(readFileSync('/proc/self/status', 'utf8').split('VmHWM:')[1])
    process.send({ stallMs: delays.max / 1e6, mb: (kib * 1024) / 1e6 })
    delays.reset()
  })
  process.channel?.unref()`

export function askChild<Answer>(child: ChildProcess, question: object): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const onExit = (): void => reject(new Error(`process ${child.pid} has ended`))
    child.once('exit', onExit).once('message', (answer) => {
      child.off('exit', onExit)
      resolve(answer as Answer)
    })
    child.send(question, (error) => error && reject(error))
  })
}

export async function startScheduler(
  checkout: string,
  env: Readonly<Record<string, string>>,
  defer: (cleanUp: () => unknown) => void,
) {
  const [port, token] = [String(await freePort()), randomUUID()]
  const url = `http://127.0.0.1:${port}`
  const child = fork(join(checkout, 'apps/cli/bin/celeriac.cjs'), ['scheduler'], {
    execArgv: ['--import', `data:text/javascript,${encodeURIComponent(probe)}`],
    env: {
      ...process.env,
      ...env,
      CELERIAC_HTTP_HOST: '127.0.0.1',
      CELERIAC_HTTP_PORT: port,
      CELERIAC_API_TOKEN: token,
      CELERIAC_LOG_LEVEL: 'warn',
    },
    stdio: ['ignore', 2, 2, 'ipc'],
  })
  const exited = once(child, 'exit')
  defer(() => child.kill('SIGKILL'))
  const untilAnswer = (path: string, expected: RegExp): Promise<void> =>
    until(
      async () => {
        const answer = await fetch(url + path, { headers: { authorization: `Bearer ${token}` } })
        if (!expected.test(await answer.text()) || !answer.ok) throw new Error(`${path} lacks ${expected}`)
      },
      { timeoutMs: 120_000, intervalMs: 500 },
    )
  await untilAnswer('/readyz', /./)
  return {
    pid: child.pid ?? 0,
    api: new ApiClient(url, token),
    untilKnown: (workers: number) =>
      untilAnswer('/metrics', new RegExp(`^celeriac_workers{.*"alive".*} ${workers}$`, 'm')),
    readPeaks: () => askChild<{ stallMs: number; mb: number }>(child, {}),
    async stop(): Promise<void> {
      child.kill('SIGTERM')
      await exited
    },
  }
}
