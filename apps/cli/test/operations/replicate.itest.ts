/** Converts queues on one node. test/outage/classic-queues.slow.ts shows that they then outlive their node. */
import { testAmqpUrl, uniqueName } from '@celeriac/testkit'
import { connect } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'
import { rabbitmqctl } from '../../../../scripts/services.mjs'
import { inProcessCommand } from '../../../../test/support/in-process-cli.ts'

const ofType = (type: string) => ({ arguments: { 'x-queue-type': type } })

/** The command needs a virtual host whose default queue type is quorum. */
async function setup() {
  const [url, vhost] = [new URL(testAmqpUrl()), uniqueName('replicate')]
  rabbitmqctl('add_vhost', vhost, '--default-queue-type', 'quorum')
  onTestFinished(() => void rabbitmqctl('delete_vhost', vhost))
  rabbitmqctl('set_permissions', '-p', vhost, decodeURIComponent(url.username) || 'guest', '.*', '.*', '.*')
  url.pathname = `/${vhost}`
  const connection = await connect(url.href)
  onTestFinished(() => connection.close())
  const channel = await connection.createConfirmChannel()
  // The failed call rejects too.
  channel.on('error', () => {})
  const replicate = (queue: string) =>
    inProcessCommand(['replicate', queue, '--json'], { CELERIAC_AMQP_URL: url.href })
  return { channel, replicate }
}

test('replicate keeps the messages, their order and the binding, also after an interruption', async () => {
  const { channel, replicate } = await setup()
  await channel.assertQueue('urgent', { ...ofType('classic'), maxPriority: 5 })
  const refused = await replicate('urgent')
  expect(refused.stdout + refused.stderr).toContain('has arguments')

  await channel.assertQueue('jobs', ofType('classic'))
  await channel.assertExchange('jobs', 'direct')
  await channel.bindQueue('jobs', 'jobs', 'jobs')
  const send = (exchange: string, key: string, id: string) =>
    channel.publish(exchange, key, Buffer.from(id), { headers: { id } })
  // An interrupted conversion has moved one message. The others fill more than one batch.
  await channel.assertQueue('jobs.celeriac-holding')
  send('', 'jobs.celeriac-holding', 'held')
  const waiting = Array.from({ length: 201 }, (_, index) => `task ${index}`)
  for (const id of waiting) send('', 'jobs', id)
  await channel.waitForConfirms()

  expect(JSON.parse((await replicate('jobs')).stdout)).toEqual({
    queues: [{ queue: 'jobs', converted: true, messages: 202 }],
  })

  // RabbitMQ refuses this declaration for a classic queue.
  await channel.assertQueue('jobs', ofType('quorum'))
  send('jobs', 'jobs', 'routed')
  const received = []
  await channel.consume('jobs', (each) => received.push([String(each.content), each.properties.headers.id]))
  await expect.poll(() => received).toEqual(['held', ...waiting, 'routed'].map((id) => [id, id]))
})
