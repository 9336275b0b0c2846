import { migrate } from '@celeriac/store'
import { spawn, type ChildProcess } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import pg from 'pg'

export interface Fleet {
  readonly url: string
  readonly headers: Readonly<Record<string, string>>
  readonly schedulerPid: number
  readonly workerPid: number
}

const command = join(import.meta.dirname, '../../../apps/cli/bin/celeriac.mjs')

/** Does the work with one scheduler and one worker that share no directory, on a database of their own. */
export async function withFleet<T>(
  env: Readonly<Record<string, string>>,
  work: (fleet: Fleet) => Promise<T>,
): Promise<T> {
  const token = randomUUID()
  const name = `celeriac_bench_${token.slice(0, 8)}`
  const directory = mkdtempSync(join(tmpdir(), 'celeriac-bench-'))
  const admin = new pg.Client({ connectionString: process.env['TEST_DATABASE_URL'] })
  const databaseUrl = new URL(`/${name}`, process.env['TEST_DATABASE_URL']).href
  const children: { readonly child: ChildProcess; readonly ended: Promise<unknown> }[] = []

  async function start(service: string, ...args: string[]): Promise<{ pid: number; url: string }> {
    mkdirSync(join(directory, `${service}-tmp`))
    const child = spawn(process.execPath, [command, service, '--http-port', '0', '--json', ...args], {
      env: {
        ...process.env,
        ...env,
        TMPDIR: join(directory, `${service}-tmp`),
        CELERIAC_DATA_DIR: join(directory, service),
        CELERIAC_AMQP_URL: process.env['TEST_AMQP_URL'],
        CELERIAC_DATABASE_URL: databaseUrl,
        CELERIAC_QUEUE_PREFIX: `${name}.`,
        CELERIAC_API_TOKEN: token,
        CELERIAC_LOG_LEVEL: 'warn',
      },
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    children.unshift({ child, ended: once(child, 'exit') })
    const first = await createInterface({ input: child.stdout })[Symbol.asyncIterator]().next()
    if (first.done === true || child.pid === undefined)
      throw new Error(`the ${service} ended before it was ready`)
    return { pid: child.pid, url: (JSON.parse(first.value) as { readonly url: string }).url }
  }

  await admin.connect()
  await admin.query(`CREATE DATABASE ${name}`)
  try {
    await migrate({ url: databaseUrl })
    const { url, pid: schedulerPid } = await start('scheduler')
    const { pid: workerPid } = await start('worker', '--concurrency', '1')
    return await work({ url, headers: { authorization: `Bearer ${token}` }, schedulerPid, workerPid })
  } finally {
    for (const { child, ended } of children) {
      child.kill('SIGTERM')
      await ended
    }
    await admin.query(`DROP DATABASE ${name} WITH (FORCE)`)
    await admin.end()
    rmSync(directory, { recursive: true, force: true })
  }
}
