// The servers of tests and benchmarks: those that the environment names, or else private ones in a temporary folder.
// A service that happens to run on the machine is neither used nor changed.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { root } from './install.mjs'
import { probeMariadb } from './mariadb.mjs'
import { ensureInstalled } from './requirements.mjs'

const require = createRequire(join(root, 'packages', 'testkit', 'package.json'))

const servers = {
  RabbitMQ: { variable: 'TEST_AMQP_URL', probe: probeAmqp },
  PostgreSQL: { variable: 'TEST_DATABASE_URL', probe: probePostgres },
  Redis: { variable: 'TEST_REDIS_URL', probe: probeRedis },
  // Only the tests of the SQL operators use it.
  MariaDB: { variable: 'TEST_MYSQL_URL', probe: probeMariadb },
}

export const serverNames = Object.keys(servers)

/** Whether the environment names a running server of this kind. */
export const isGiven = (name) => name in servers && Boolean(process.env[servers[name].variable])

/**
 * Private servers stop with `stop`, or when this process ends. Their variables are also set in this process.
 *
 * @param {readonly string[]} names
 * @param {{ isDurable?: boolean }} [options] `isDurable`: PostgreSQL syncs its commits, as a benchmark needs
 * @returns {Promise<{ env: Record<string, string>, stop: () => Promise<void> }>}
 */
export async function openServers(names, { isDurable = false } = {}) {
  const given = {}
  for (const name of names.filter(isGiven)) {
    const { variable, probe } = servers[name]
    given[variable] = process.env[variable]
    const fault = await probe(given[variable])
    if (fault !== null) fail(`${variable} is set, but ${name} does not answer there: ${fault}`)
  }
  const toStart = names.filter((name) => !isGiven(name))
  if (toStart.length === 0) return { env: given, stop: async () => {} }
  console.error(`Starting private servers: ${toStart.join(', ')} …`)
  const args = [
    '--import',
    'tsx',
    'test/support/private-servers.ts',
    ...toStart,
    ...(isDurable ? ['--durable'] : []),
  ]
  // In a process group of its own, so that the servers are still there for the cleanup after Ctrl-C.
  const keeper = spawn(process.execPath, args, {
    cwd: root,
    detached: true,
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const ended = once(keeper, 'exit')
  const [line] = await Promise.race([once(createInterface(keeper.stdout), 'line'), ended])
  if (typeof line !== 'string') fail('The private servers did not start.')
  const { env, failures } = JSON.parse(line)
  for (const [name, reason] of Object.entries(failures))
    fail(
      `${name} is installed, but does not start: ${reason}\n` +
        `next: set ${servers[name].variable} to a running server, or run npm test -- --without ${name}`,
    )
  Object.assign(process.env, env)
  const stop = async () => {
    keeper.stdin.end()
    await ended
  }
  return { env: { ...given, ...env }, stop }
}

/** @returns the variables that name the platform's servers, which last until this process ends */
export async function ensureServices() {
  const names = ['RabbitMQ', 'PostgreSQL', 'Redis']
  ensureInstalled(names.filter((name) => !isGiven(name)))
  return (await openServers(names, { isDurable: true })).env
}

/** Controls the private node if there is one, and otherwise the machine's. @returns {string} its output */
export function rabbitmqctl(...args) {
  // Erlang may run as its own user, and complains in its output about a configuration folder that it cannot read.
  const { XDG_CONFIG_HOME: _unreadable, ...env } = process.env
  const [program, ...options] = JSON.parse(env.TEST_RABBITMQCTL ?? '["rabbitmqctl"]')
  return execFileSync(program, [...options, '-q', ...args], {
    env,
    encoding: 'utf8',
    stdio: 'pipe',
    maxBuffer: 1 << 26,
  })
}

function fail(message) {
  console.error(message)
  process.exit(69)
}

async function probeAmqp(url) {
  const { connect: open } = require('amqplib')
  try {
    const connection = await open(url, { timeout: 3_000 })
    await connection.close()
    return null
  } catch (error) {
    return error.message || String(error.code)
  }
}

async function probePostgres(url) {
  const { Client } = require('pg')
  const client = new Client({ connectionString: url, connectionTimeoutMillis: 3_000 })
  try {
    await client.connect()
    await client.query('SELECT 1')
    return null
  } catch (error) {
    return error.message || String(error.code)
  } finally {
    await client.end().catch(() => {})
  }
}

async function probeRedis(url) {
  const { Redis } = require('ioredis')
  const client = new Redis(url, { lazyConnect: true, connectTimeout: 3_000, retryStrategy: () => null })
  // The promise of a connection says only that there is none; why is told here.
  let reason
  client.on('error', (error) => (reason ??= error))
  try {
    await client.connect()
    await client.ping()
    return null
  } catch (error) {
    return (reason ?? error).message || String((reason ?? error).code)
  } finally {
    client.disconnect()
  }
}
