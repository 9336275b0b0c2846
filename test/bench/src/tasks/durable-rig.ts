import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { migrate } from '@celeriac/store'
import pg from 'pg'
import { durableApp } from './durable-app.ts'
import { readMarks, type Mark } from './marks.ts'
import { PeerProcess } from './peer-process.ts'
import type { Commands } from './subjects.ts'

export interface DurableServers {
  readonly amqpUrl: string
  readonly databaseUrl: string
  readonly commands: Commands
}

export interface DurableRig extends ReturnType<typeof durableApp> {
  /** The URL of the rig's own database. */
  readonly url: string
  readonly worker: PeerProcess
  readonly nextMark: () => Promise<Mark>
  /** PostgreSQL's processes for the database. */
  readonly listBackends: () => Promise<readonly number[]>
  readonly syncsCommits: boolean
}

/** Lends an application and a ready worker on RabbitMQ, with a database that is dropped afterwards. */
export async function withDurableRig<Result>(
  { amqpUrl, databaseUrl, commands }: DurableServers,
  measure: (rig: DurableRig) => Promise<Result>,
): Promise<Result> {
  const name = `bench_${randomBytes(4).toString('hex')}`
  const url = Object.assign(new URL(databaseUrl), { pathname: `/${name}` }).href
  const servers = { broker: amqpUrl, backend: url, prefix: `${name}.` }
  const [admin, tasks] = [new pg.Client(databaseUrl), durableApp(servers)]
  const cli = join(import.meta.dirname, '../../../../apps/cli/bin/celeriac.mjs')
  const args = ['--import', join(import.meta.dirname, 'durable-app.js'), '-c', '100', '--http-port', '0']
  let worker: PeerProcess | undefined
  await admin.connect()
  try {
    await admin.query(`create database ${name}`)
    await migrate({ url })
    worker = new PeerProcess(
      'celeriac',
      [process.execPath, ...commands.nodeOptions, cli, 'worker', ...args],
      {
        BENCH_DURABLE_SERVERS: JSON.stringify(servers),
        CELERIAC_DATA_DIR: commands.dataDir,
        CELERIAC_LOG_LEVEL: 'warn',
      },
    )
    const nextMark = readMarks(worker)
    await Promise.all([tasks.mark.delay(), nextMark()])
    const disabled = await admin.query(
      "select from pg_settings where name in ('fsync', 'synchronous_commit') and setting = 'off'",
    )
    const listBackends = async (): Promise<readonly number[]> => {
      const text = "select pid from pg_stat_activity where datname = $1 and backend_type = 'client backend'"
      return (await admin.query<{ pid: number }>(text, [name])).rows.map(({ pid }) => pid)
    }
    const syncsCommits = disabled.rowCount === 0
    return await worker.during(measure({ ...tasks, url, worker, nextMark, listBackends, syncsCommits }))
  } finally {
    await worker?.stop()
    await tasks.application.stop()
    await admin.query(`drop database if exists ${name} with (force)`)
    await admin.end()
  }
}
