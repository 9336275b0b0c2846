import { createTestDatabase, testAmqpUrl, useTestRabbit } from '@celeriac/testkit'
import { connect } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'
import { queryMariadb } from '../../scripts/mariadb.mjs'
import { openTestRun } from '../../scripts/test/leftovers.mjs'
import { openVhost } from '../soak/src/own-vhost.ts'
import { testMysqlUrl } from '../support/user-databases.ts'

test('a run reports and deletes its own leftovers, and nothing of other users of the servers', async () => {
  const [database, rabbit] = [await createTestDatabase({ isMigrated: false }), await useTestRabbit()]
  onTestFinished(() => Promise.all([database.drop(), rabbit.close()]))
  const foreign = await rabbit.connection.createChannel()
  await foreign.assertQueue(rabbit.topology.celeryQueue)

  const mysqlUrl = testMysqlUrl()
  const run = openTestRun({
    TEST_AMQP_URL: testAmqpUrl(),
    TEST_DATABASE_URL: database.url,
    TEST_MYSQL_URL: mysqlUrl,
  })
  const id = run.env.TEST_RUN_ID
  const connection = await connect(run.env.TEST_AMQP_URL)
  const channel = await connection.createChannel()
  await channel.assertQueue('forgotten')
  await channel.assertQueue('expiring', { expires: 600_000 })
  await channel.assertQueue('celery_delayed_0')
  await channel.assertExchange('forgotten', 'direct')
  await connection.close()
  await openVhost(testAmqpUrl(), `more_${id}`)
  await database.sql(`create database more_${id}`)
  queryMariadb(mysqlUrl, `create database more_${id}`)

  expect(await run.close()).toEqual([
    'queue forgotten',
    'exchange forgotten',
    `virtual host more_${id}`,
    `database more_${id}`,
    `MariaDB database more_${id}`,
  ])
  expect(queryMariadb(mysqlUrl, 'show databases')).not.toContain(`more_${id}`)
  await expect(connect(run.env.TEST_AMQP_URL)).rejects.toThrow('ConnectionClose')
  expect(await database.sql('select 1 from pg_database where datname = $1', [`more_${id}`])).toEqual([])
  await foreign.checkQueue(rabbit.topology.celeryQueue)
})
