/**
 * Imitates idle workers that know all revocations. Each has a real control queue, sends heartbeats with an offer, and
 * answers requests. They share one connection and consume no tasks. The parent sends their number, and gets the bytes that
 * they have received.
 */
import amqp from 'amqplib'
import { idleIntervalS } from '../../../packages/queue/src/worker/node/beat-pace.ts'

const connecting = amqp.connect(process.argv[2], { noDelay: true })
const names: string[] = []
let freq = 1
let received = 0

const opening = connecting.then((connection) =>
  Promise.all(Array.from({ length: 9 }, () => connection.createChannel())),
)
process.on('disconnect', () => process.exit())
process.on('message', ({ count, size }: { count: number; size: number }) => {
  freq = idleIntervalS(size)
  void growTo(count).then(() => process.send?.(received))
})
const [publishing] = await opening

function publish(exchange: string, routingKey: string, body: object, headers: object): void {
  const properties = { contentType: 'application/json', headers }
  publishing.publish(exchange, routingKey, Buffer.from(JSON.stringify(body)), properties)
}

function beat(hostname: string): void {
  const room = { milli_cpu: 4_000, memory_mib: 16_384, gpu: 0, labels: {} }
  const slots = { local: { all: 4, free: 4 } }
  const event = {
    type: 'worker-heartbeat',
    hostname,
    timestamp: Date.now() / 1_000,
    pid: process.pid,
    freq,
    sw_ident: 'celeriac',
    queues: ['celeriac.local', `celeriac.worker.${hostname}`],
    concurrency: 4,
    active: 0,
    processed: 0,
    slots: { local: { busy: 0, free: 4 } },
    offer: { host: hostname, zone: null, capacity: room, room, slots, attempts: [], declined: [] },
    leases: [],
  }
  publish('celeryev', 'worker.heartbeat', event, { hostname })
}

function obey(name: string, content: Buffer): void {
  received += content.length
  // Long messages are lists, which need no answer.
  if (content.length > 4_000) return
  const { method, arguments: given, destination, reply_to: to, ticket } = JSON.parse(content.toString())
  if (destination?.includes(name) === false || method === 'hello' || 'celeriac_sample' in given) return
  if (method === 'heartbeat') beat(name)
  else if (to) publish(to.exchange, to.routing_key, { [name]: { ok: 'pong' } }, { ticket })
}

async function growTo(count: number): Promise<void> {
  let next = names.length
  const addAll = async (channel: amqp.Channel): Promise<void> => {
    while (next < count) {
      const name = `stand-in-${next++}@`.padEnd(55, 'h')
      const options = { exclusive: true, durable: false, messageTtl: 300_000 }
      const { queue } = await channel.assertQueue(`${name}.celery.pidbox`, options)
      await channel.bindQueue(queue, 'celery.pidbox', '')
      await channel.consume(queue, (message) => message && obey(name, message.content), { noAck: true })
      names.push(name)
      beat(name)
    }
  }
  await Promise.all((await opening).slice(1).map(addAll))
}

let tenth = 0
setInterval(() => {
  for (; tenth < performance.now() / 100; tenth++)
    for (let index = tenth % (freq * 10); index < names.length; index += freq * 10) beat(names[index])
}, 100)
