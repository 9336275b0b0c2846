import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createTestDatabase, testNodeFlags, useTestRabbit } from '@celeriac/testkit'
import pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'

const long = { timeout: 90_000, interval: 20 }

test('while callers and four workers are killed, exactly the committed calls run', async () => {
  const [rabbit, database] = await Promise.all([useTestRabbit(), createTestDatabase()])
  const pool = new pg.Pool({ connectionString: database.url })
  const roles = ['shop', 'shop', 'worker', 'worker', 'worker', 'worker']
  const program = join(import.meta.dirname, 'shop-program.mjs')
  const start = (role: string) => {
    const args = [program, role, rabbit.url, rabbit.topology.prefix, database.url]
    const child = spawn(process.execPath, [...testNodeFlags(), ...args], {
      stdio: ['ignore', 'ignore', 'inherit'],
    })
    const exited = once(child, 'exit')
    return () => (child.kill('SIGKILL'), exited)
  }
  await pool.query('create table orders (id serial primary key); create table shipped (id integer)')
  const kills = roles.map(start)
  onTestFinished(async () => {
    await Promise.all(kills.map((kill) => kill()))
    await pool.end()
    await Promise.all([rabbit.close(), database.drop()])
  })
  const count = async (rows: string) =>
    Number((await pool.query(`select count(*) from ${rows} as counted`)).rows[0].count)

  for (let round = 0; round < 12; round++) {
    const before = await count('shipped')
    await expect.poll(() => count('shipped'), long).toBeGreaterThan(before + 150)
    const index = (round * 5) % roles.length
    expect(await kills[index]()).toEqual([null, 'SIGKILL'])
    kills[index] = start(roles[index])
  }
  await Promise.all([kills[0](), kills[1]()])

  await expect.poll(() => count('celeriac_outbox'), long).toBe(0)
  await expect.poll(() => count('(select id from orders except select id from shipped)'), long).toBe(0)
  expect(await count('orders')).toBeGreaterThan(1_000)
  expect(await count('(select id from shipped except select id from orders)')).toBe(0)
}, 300_000)
