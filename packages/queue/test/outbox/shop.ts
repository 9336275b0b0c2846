import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createTestDatabase, useTestRabbit } from '@celeriac/testkit'
import pg from 'pg'
import { expect, onTestFinished } from 'vitest'
import { BrokerMarks } from '../../src/outbox/broker-marks.ts'

const program = join(import.meta.dirname, 'shop-program.mjs')
const long = { timeout: 90_000, interval: 20 }

/** Creates the tables and queues of shop-program.mjs for one test. */
export async function setUpShop() {
  const [rabbit, database] = await Promise.all([useTestRabbit(), createTestDatabase()])
  const pool = new pg.Pool({ connectionString: database.url })
  const kills: (() => Promise<unknown>)[] = []
  const marks = new Set<string>()
  onTestFinished(async () => {
    await Promise.all(kills.map((kill) => kill()))
    await pool.end()
    const queues = [...marks].map((mark) => `${rabbit.topology.prefix}celeriac.outbox.${mark}`)
    await rabbit.remove({ queues, exchanges: [] })
    await Promise.all([rabbit.close(), database.drop()])
  })
  await pool.query('create table orders (id serial primary key); create table shipped (id integer)')

  /** Returns a function that kills the program. */
  const start = (role: 'shop' | 'worker', brokerUrl = rabbit.url) => {
    marks.add(new BrokerMarks({ broker: brokerUrl }).own)
    const args = [program, role, brokerUrl, rabbit.topology.prefix, database.url]
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'inherit'] })
    const exited = once(child, 'exit')
    const kill = () => (child.kill('SIGKILL'), exited)
    kills.push(kill)
    return kill
  }
  const count = async (rows: string) =>
    Number((await pool.query(`select count(*) from ${rows} as counted`)).rows[0].count)
  const waitForMore = async (table: string, rows: number) => {
    const before = await count(table)
    await expect.poll(() => count(table), long).toBeGreaterThan(before + rows)
  }
  const expectOrdersShipped = async () => {
    await expect.poll(() => count('celeriac_outbox'), long).toBe(0)
    await expect.poll(() => count('(select id from orders except select id from shipped)'), long).toBe(0)
    expect(await count('(select id from shipped except select id from orders)')).toBe(0)
  }
  return { brokerUrl: rabbit.url, pool, start, count, waitForMore, expectOrdersShipped }
}
