import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createTestDatabase, TcpProxy, useTestRabbit } from '@celeriac/testkit'
import pg from 'pg'
import { expect, onTestFinished } from 'vitest'

const long = { timeout: 90_000, interval: 20 }

/** Kills one of the programs in each round, and at the end all shops. Exactly the committed orders must be shipped. */
export async function killShopsAndWorkers(
  roles: readonly ('shop' | 'worker')[],
  rounds: number,
): Promise<void> {
  const [rabbit, database] = await Promise.all([useTestRabbit(), createTestDatabase()])
  const pool = new pg.Pool({ connectionString: database.url })
  const { proxy, url } = await TcpProxy.before(rabbit.url)
  const program = join(import.meta.dirname, 'shop-program.mjs')
  const start = (role: string) => {
    const args = [program, role, url, rabbit.topology.prefix, database.url]
    const child = spawn(process.execPath, args, {
      stdio: ['ignore', 'ignore', 'inherit'],
    })
    const exited = once(child, 'exit')
    return () => (child.kill('SIGKILL'), exited)
  }
  await pool.query('create table orders (id serial primary key); create table shipped (id integer)')
  const kills = roles.map(start)
  onTestFinished(async () => {
    await Promise.all(kills.map((kill) => kill()))
    await Promise.all([pool.end(), proxy.close()])
    await Promise.all([rabbit.close(), database.drop()])
  })
  const count = async (rows: string) =>
    Number((await pool.query(`select count(*) from ${rows} as counted`)).rows[0].count)

  for (let round = 0; round < rounds; round++) {
    const before = await count('shipped')
    await expect.poll(() => count('shipped'), long).toBeGreaterThan(before + 150)
    const index = (round * 5) % roles.length
    expect(await kills[index]()).toEqual([null, 'SIGKILL'])
    kills[index] = start(roles[index])
  }
  // A random kill rarely comes between a publication and its confirm. While the broker is silent, every kill does.
  proxy.pause()
  const ordered = await count('orders')
  await expect.poll(() => count('orders'), long).toBeGreaterThan(ordered + 150)
  await Promise.all(kills.filter((_, index) => roles[index] === 'shop').map((kill) => kill()))
  proxy.cut()
  proxy.resume()

  await expect.poll(() => count('celeriac_outbox'), long).toBe(0)
  await expect.poll(() => count('(select id from orders except select id from shipped)'), long).toBe(0)
  expect(await count('orders')).toBeGreaterThan(rounds * 85)
  expect(await count('(select id from shipped except select id from orders)')).toBe(0)
}
