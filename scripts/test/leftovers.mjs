// Finds the queues, exchanges, virtual hosts and databases that a run's tests leave behind. Others may use the same
// servers, so only names that are provably the run's own are reported and deleted: the run has its own virtual host,
// and tests put its id (TEST_RUN_ID) into the names of their databases and virtual hosts.
import { randomBytes } from 'node:crypto'
import pg from 'pg'
import { queryMariadb } from '../mariadb.mjs'
import { rabbitmqctl } from '../services.mjs'

/**
 * @param {{ TEST_AMQP_URL?: string, TEST_DATABASE_URL?: string, TEST_MYSQL_URL?: string }} services
 * @returns {{ env: Record<string, string>, close: () => Promise<string[]> }} `close` deletes and names the leftovers
 */
export function openTestRun({
  TEST_AMQP_URL: amqpUrl,
  TEST_DATABASE_URL: databaseUrl,
  TEST_MYSQL_URL: mysqlUrl,
}) {
  const id = `run${randomBytes(4).toString('hex')}`
  const ownUrl = amqpUrl === undefined ? null : addVhost(amqpUrl, id)
  return {
    env: { TEST_RUN_ID: id, TEST_AMQP_URL: ownUrl ?? amqpUrl },
    close: async () => [
      ...(ownUrl === null ? [] : deleteVhosts(id)),
      ...(databaseUrl === undefined ? [] : await dropDatabases(databaseUrl, id)),
      ...(mysqlUrl === undefined ? [] : dropMariadbDatabases(mysqlUrl, id)),
    ],
  }
}

/** @returns {string | null} its URL, or null if rabbitmqctl does not control the server at `serverUrl` */
function addVhost(serverUrl, name) {
  const url = new URL(serverUrl)
  try {
    if (!['127.0.0.1', 'localhost', '[::1]'].includes(url.hostname))
      throw new Error('it is on another machine')
    const { listeners } = JSON.parse(rabbitmqctl('status', '--formatter', 'json'))
    if (!listeners.some(({ protocol, port }) => protocol === 'amqp' && port === Number(url.port || 5672)))
      throw new Error('rabbitmqctl controls another server')
    rabbitmqctl('add_vhost', name)
  } catch (error) {
    console.error(`RabbitMQ is not checked for leftovers: ${error.message.split('\n', 1)[0]}`)
    return null
  }
  rabbitmqctl('set_permissions', '-p', name, decodeURIComponent(url.username) || 'guest', '.*', '.*', '.*')
  url.pathname = `/${name}`
  return url.href
}

function deleteVhosts(id) {
  const list = (...args) => JSON.parse(rabbitmqctl(...args, '--formatter', 'json'))
  const vhosts = list('list_vhosts', 'name')
    .map(({ name }) => name)
    .filter((name) => name.includes(id))
  // The broker deletes exclusive and expiring queues by itself, and auto-delete exchanges with them.
  const queues = list('list_queues', '-p', id, 'name', 'exclusive', 'arguments').filter(
    (queue) => queue.exclusive !== true && !queue.arguments.some(([key]) => key === 'x-expires'),
  )
  const exchanges = list('list_exchanges', '-p', id, 'name', 'auto_delete').filter(
    ({ name, auto_delete: isAutoDelete }) => !isAutoDelete && name !== '' && !name.startsWith('amq.'),
  )
  for (const name of vhosts) rabbitmqctl('delete_vhost', name)
  return [
    ...queues.filter(hasOwner).map(({ name }) => `queue ${name}`),
    ...exchanges.filter(hasOwner).map(({ name }) => `exchange ${name}`),
    ...vhosts.filter((name) => name !== id).map((name) => `virtual host ${name}`),
  ]
}

/**
 * A stock Celery worker declares its levels of delayed delivery without a prefix. All tests share them, so none may delete
 * them; they are deleted with the run's virtual host.
 */
const hasOwner = ({ name }) => !name.startsWith('celery_delayed_')

async function dropDatabases(url, id) {
  const client = new pg.Client({ connectionString: url })
  await client.connect()
  try {
    const { rows } = await client.query('select datname from pg_database where strpos(datname, $1) > 0', [id])
    for (const { datname } of rows)
      await client.query(`drop database ${client.escapeIdentifier(datname)} with (force)`)
    return rows.map(({ datname }) => `database ${datname}`)
  } finally {
    await client.end()
  }
}

function dropMariadbDatabases(url, id) {
  const names = queryMariadb(url, 'show databases').filter((name) => name.includes(id))
  for (const name of names) queryMariadb(url, `drop database \`${name.replaceAll('`', '``')}\``)
  return names.map((name) => `MariaDB database ${name}`)
}
