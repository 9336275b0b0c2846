/**
 * Starts the servers that its arguments name, and prints one line of JSON with their variables and failures. It removes them
 * when its standard input closes, so they also go away if the program that started it is killed.
 */
import { once } from 'node:events'
import { connect } from 'node:net'
import { parseArgs } from 'node:util'
import { startMariadb } from './own-mariadb.ts'
import { OwnPostgres } from './own-postgres.ts'
import { OwnRabbit } from './own-rabbit.ts'
import { OwnRedis } from './own-redis.ts'
import { freePort } from './processes.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { durable: { type: 'boolean' } },
})
const cleanups: (() => Promise<unknown>)[] = []

const starters: Record<string, () => Promise<Record<string, string>>> = {
  async RabbitMQ() {
    // Erlang starts a port mapper that outlives its nodes. With a port of its own, it is ours to stop.
    const port = await freePort()
    cleanups.push(() => stopPortMapper(port))
    const env = { ERL_EPMD_PORT: String(port), ERL_EPMD_RELAXED_COMMAND_CHECK: '1' }
    const rabbit = await OwnRabbit.start({ env })
    cleanups.push(() => rabbit.destroy())
    return {
      ...env,
      TEST_AMQP_URL: rabbit.url,
      TEST_RABBITMQ_PID: String(rabbit.pid),
      TEST_RABBITMQCTL: JSON.stringify(rabbit.ctlCommand),
    }
  },
  async PostgreSQL() {
    // Autovacuum would change the statistics under the tests of query plans.
    const postgres = await OwnPostgres.start(values.durable ? { fsync: 'on' } : { autovacuum: 'off' })
    cleanups.push(() => postgres.destroy())
    return { TEST_DATABASE_URL: postgres.url }
  },
  async Redis() {
    const redis = await OwnRedis.start()
    cleanups.push(() => redis.kill())
    return { TEST_REDIS_URL: `redis://127.0.0.1:${redis.port}` }
  },
  async MariaDB() {
    const mariadb = await startMariadb()
    cleanups.push(() => mariadb.destroy())
    return { TEST_MYSQL_URL: mariadb.url }
  },
}

/** Sends KILL_REQ, as `epmd -kill` does. */
function stopPortMapper(port: number): Promise<unknown> {
  const socket = connect({ host: '127.0.0.1', port }).end('\x00\x01k').resume()
  // It is not there if the node failed early.
  return once(socket, 'close').catch(() => undefined)
}

const released = Promise.race([once(process.stdin.resume(), 'end'), once(process, 'SIGTERM')])
// The reader may be gone by the time the servers are up.
process.stdout.on('error', () => undefined)
const env: Record<string, string> = {}
const failures: Record<string, string> = {}
await Promise.all(
  positionals.map((name) =>
    starters[name]().then(
      (variables) => Object.assign(env, variables),
      (error: Error) => (failures[name] = error.message),
    ),
  ),
)
process.stdout.write(`${JSON.stringify({ env, failures })}\n`)
await released
for (const cleanup of cleanups.toReversed()) await cleanup()
process.exit(0)
