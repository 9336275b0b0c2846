/**
 * A stand-in for RabbitMQ 4.3, as far as its documentation says how it differs from the version that the tests have:
 * quorum queues count failures (`basic.reject`, a lost channel) in `x-delivery-count`, against the delivery limit, and all
 * returns in `x-acquired-count`; a queue that is neither durable nor exclusive ends the connection.
 *
 * It has one quorum queue, `jobs`, with a limit of five failures; whatever else is asked for is agreed to.
 */
import { createRequire } from 'node:module'
import { createServer, type AddressInfo, type Socket } from 'node:net'

type Fields = Readonly<Record<string, unknown>>
interface Method {
  readonly name: string
  readonly fields: Fields
}
interface Message {
  readonly body: Buffer
  failures: number
  returns: number
}

/** The encoding of amqplib, from the other side. */
interface Definitions {
  readonly [name: string]: unknown
  readonly encodeMethod: (id: number, channel: number, fields: Fields) => Buffer
  readonly encodeProperties: (id: number, channel: number, size: number, fields: Fields) => Buffer
  readonly decode: (id: number, bytes: Buffer) => Fields
  readonly info: (id: number) => { readonly name: string }
}
const inAmqplib = createRequire(createRequire(import.meta.url).resolve('amqplib'))
const definitions = inAmqplib('./lib/defs.js') as Definitions

const [methodFrame, bodyFrame, frameEnd] = [1, 3, 0xce]
const protocolHeaderBytes = 8
const frameOverhead = 8
const jobs = 'jobs'
const deliveryLimit = 5

/** What the server says first, and to what it has no answer. */
const startFields = {
  versionMajor: 0,
  versionMinor: 9,
  serverProperties: {},
  mechanisms: Buffer.from('PLAIN'),
  locales: Buffer.from('en_US'),
}
const silentMethods = new Set(['ConnectionTuneOk', 'ConnectionCloseOk', 'ChannelCloseOk', 'BasicPublish'])

export class Rabbit43 {
  readonly #server = createServer((socket) => this.#accept(socket))
  readonly #sockets = new Set<Socket>()
  readonly #waiting: Message[] = []
  readonly #consumers: Consumer[] = []
  readonly #closing = new Set<number>()
  /** All methods that clients have sent, in order. */
  readonly heard: Method[] = []
  /** Messages that were given up on. */
  dropped = 0

  static async start(): Promise<Rabbit43> {
    const rabbit = new Rabbit43()
    await new Promise<void>((resolve) => rabbit.#server.listen(0, '127.0.0.1', resolve))
    return rabbit
  }

  get url(): string {
    return `amqp://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  get waiting(): number {
    return this.#waiting.length
  }

  stop(): void {
    for (const socket of this.#sockets) socket.destroy()
    this.#server.close()
  }

  put(...bodies: readonly string[]): void {
    for (const body of bodies) this.#waiting.push({ body: Buffer.from(body), failures: 0, returns: 0 })
    this.#deliver()
  }

  /** As when this delivery has exceeded `consumer_timeout`: it comes back, and its consumer is cancelled. */
  timeOut(body: string): void {
    for (const consumer of this.#consumers)
      for (const [tag, message] of consumer.unacked)
        if (message.body.toString() === body) {
          consumer.isCancelled = true
          this.#settle(consumer, tag, 'returned')
          consumer.send('BasicCancel', { consumerTag: consumer.tag, nowait: true })
          return
        }
  }

  #accept(socket: Socket): void {
    this.#sockets.add(socket)
    let bytes = Buffer.alloc(0)
    let isGreeted = false
    const sendOn = (channel: number) => (name: string, fields: Fields) =>
      socket.write(definitions.encodeMethod(definitions[name] as number, channel, fields))
    socket.on('error', () => {})
    socket.on('close', () => {
      this.#sockets.delete(socket)
      this.#lose((consumer) => consumer.socket === socket)
    })
    socket.on('data', (data) => {
      bytes = Buffer.concat([bytes, data])
      if (!isGreeted && bytes.length >= protocolHeaderBytes) {
        isGreeted = true
        bytes = bytes.subarray(protocolHeaderBytes)
        sendOn(0)('ConnectionStart', startFields)
      }
      while (bytes.length >= frameOverhead && bytes.length >= bytes.readUInt32BE(3) + frameOverhead) {
        const length = bytes.readUInt32BE(3)
        const payload = bytes.subarray(7, 7 + length)
        const channel = bytes.readUInt16BE(1)
        if (bytes[0] === methodFrame) this.#hear(payload, channel, socket, sendOn(channel))
        bytes = bytes.subarray(length + frameOverhead)
      }
    })
  }

  #hear(payload: Buffer, channel: number, socket: Socket, send: Consumer['send']): void {
    const id = payload.readUInt32BE(0)
    const { name } = definitions.info(id)
    const fields = definitions.decode(id, payload.subarray(4))
    if (name === 'ChannelCloseOk') this.#closing.delete(channel)
    if (this.#closing.has(channel)) return
    this.heard.push({ name, fields })
    const consumer = this.#consumers.find((each) => each.socket === socket && each.channel === channel)
    const isSame = (each: Consumer): boolean => each === consumer
    switch (name) {
      case 'ConnectionStartOk':
        return void send('ConnectionTune', { channelMax: 2_047, frameMax: 131_072, heartbeat: 0 })
      case 'QueueDeclare':
        if (fields['durable'] !== true && fields['exclusive'] !== true) {
          const replyText = 'INTERNAL_ERROR - Feature `transient_nonexcl_queues` is deprecated.'
          return void send('ConnectionClose', { replyCode: 541, replyText, classId: 50, methodId: 10 })
        }
        if (refusesTimeout(fields)) {
          const replyText = `PRECONDITION_FAILED - invalid arg 'x-consumer-timeout' for queue '${String(fields['queue'])}' in vhost '/' of queue type rabbit_classic_queue`
          this.#closing.add(channel)
          return void send('ChannelClose', { replyCode: 406, replyText, classId: 50, methodId: 10 })
        }
        if (fields['nowait'] === true) return
        return void send('QueueDeclareOk', { queue: fields['queue'], messageCount: 0, consumerCount: 0 })
      case 'BasicConsume':
        send('BasicConsumeOk', { consumerTag: `c${channel}` })
        if (fields['queue'] === jobs)
          this.#consumers.push({ socket, channel, send, tag: `c${channel}`, unacked: new Map(), lastTag: 0 })
        return this.#deliver()
      case 'BasicCancel':
        if (consumer !== undefined) consumer.isCancelled = true
        return void send('BasicCancelOk', { consumerTag: fields['consumerTag'] })
      case 'BasicAck':
      case 'BasicNack':
      case 'BasicReject':
        if (consumer === undefined) return
        for (const tag of tagsOf(consumer, fields))
          this.#settle(consumer, tag, settlements[name][fields['requeue'] === true ? 1 : 0])
        return this.#deliver()
      case 'ChannelClose':
        this.#lose(isSame)
    }
    if (!silentMethods.has(name)) send(`${name}Ok`, { knownHosts: '', consumerTag: '' })
  }

  #settle(consumer: Consumer, tag: number, how: Settlement): void {
    const message = consumer.unacked.get(tag)
    consumer.unacked.delete(tag)
    if (message === undefined || how === 'done') return
    message.returns++
    if (how === 'failed') message.failures++
    if (message.failures > deliveryLimit) this.dropped++
    else this.#waiting.unshift(message)
  }

  /** What their consumers held has failed. */
  #lose(isLost: (consumer: Consumer) => boolean): void {
    for (const consumer of this.#consumers.filter(isLost)) {
      this.#consumers.splice(this.#consumers.indexOf(consumer), 1)
      for (const tag of [...consumer.unacked.keys()].toReversed()) this.#settle(consumer, tag, 'failed')
    }
    this.#deliver()
  }

  #deliver(): void {
    const consumer = this.#consumers.find(({ isCancelled }) => isCancelled !== true)
    if (consumer === undefined) return
    for (const message of this.#waiting.splice(0)) {
      const { body, failures, returns } = message
      const deliveryTag = ++consumer.lastTag
      consumer.unacked.set(deliveryTag, message)
      const { tag: consumerTag, channel, socket } = consumer
      const about = { consumerTag, deliveryTag, redelivered: returns > 0, exchange: '', routingKey: jobs }
      consumer.send('BasicDeliver', about)
      const headers = {
        ...(failures > 0 ? { 'x-delivery-count': failures } : {}),
        ...(returns > 0 ? { 'x-acquired-count': returns } : {}),
      }
      socket.write(definitions.encodeProperties(60, channel, body.length, { headers }))
      socket.write(frameOf(bodyFrame, channel, body))
    }
  }
}

interface Consumer {
  readonly socket: Socket
  readonly channel: number
  readonly tag: string
  readonly send: (name: string, fields: Fields) => unknown
  readonly unacked: Map<number, Message>
  lastTag: number
  isCancelled?: boolean
}

type Settlement = 'done' | 'returned' | 'failed'
/** Without `requeue`, and with it. */
const settlements: Readonly<
  Record<'BasicAck' | 'BasicNack' | 'BasicReject', readonly [Settlement, Settlement]>
> = {
  BasicAck: ['done', 'done'],
  BasicNack: ['done', 'returned'],
  BasicReject: ['done', 'failed'],
}

/** From 4.3.2, only a quorum queue takes this argument. */
function refusesTimeout(fields: Fields): boolean {
  const given = fields['arguments'] as Fields
  return 'x-consumer-timeout' in given && given['x-queue-type'] !== 'quorum'
}

function tagsOf({ unacked }: Consumer, { deliveryTag, multiple }: Fields): readonly number[] {
  const tag = deliveryTag as number
  if (multiple !== true) return [tag]
  return [...unacked.keys()].filter((each) => tag === 0 || each <= tag).toReversed()
}

function frameOf(type: number, channel: number, payload: Buffer): Buffer {
  const head = Buffer.alloc(7)
  head[0] = type
  head.writeUInt16BE(channel, 1)
  head.writeUInt32BE(payload.length, 3)
  return Buffer.concat([head, payload, Buffer.from([frameEnd])])
}
