// Moves five messages from `jobs` to `done`, by way of a requeue and a delay, and kills itself right after it has sent
// the given number of commands to Redis.
import { Socket } from 'node:net'
import { buildTopology, createRedisBroker } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'

const [url, lastCommand] = process.argv.slice(2)
const topology = { ...buildTopology(), exchanges: [], queues: [], bindings: [] }
const broker = createRedisBroker({ url, topology, name: 'relay', logger: silentLogger(), leaseMs: 1_500 })
await broker.start()

let commands = 0
const write = Reflect.get(Socket.prototype, 'write')
Socket.prototype.write = function (...args) {
  const result = write.apply(this, args)
  if (String(args[0]).includes('evalsha') && ++commands === Number(lastCommand))
    process.kill(process.pid, 'SIGKILL')
  return result
}

const bindings = [{ exchange: 'replies', routingKey: 'relay' }]
await broker.declare({ exchanges: [{ name: 'replies', type: 'direct', isDurable: false }] })
await broker.declarePrivateQueue({ name: 'mine', bindings })
await broker.publish([{ ...bindings[0], body: Buffer.from('unread') }])
let left = 5
async function relay(delivery) {
  const { body, redelivered, headers } = delivery
  if (String(body) === '1' && !redelivered) return delivery.requeue()
  const isDelayed = String(body) === '2' && headers === undefined
  const next = isDelayed
    ? { routingKey: 'jobs', delayMs: 20, headers: { late: true } }
    : { routingKey: 'done' }
  const [outcome] = await broker.publish([{ exchange: '', body, ...next }])
  if (outcome !== 'confirmed') return delivery.requeue()
  delivery.ack()
  if (!isDelayed && --left === 0) await broker.stop()
}
await broker.consume({ queue: 'jobs', prefetch: 2, onDelivery: (delivery) => void relay(delivery) })
