/**
 * The opening of a connection, by amqplib's `Connection`, from an address that is read already. amqplib's own `connect`
 * does the same but for two things: it takes texts apart by rules of its own (`%C3%A9` in a password becomes two letters),
 * and of a broker that refuses it drops the broker's words.
 */
import { createRequire } from 'node:module'
import { connect as connectTcp, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import type { Logger } from '@celeriac/runtime'
import { connect, credentials, type ChannelModel } from 'amqplib'
import type { BrokerAddress } from './broker-url.ts'
import { loadTlsOptions } from './tls-options.ts'

/** What this relies on in amqplib. Its version is pinned. */
interface DriverConnection {
  recvFrame?: () => unknown
  open(fields: object, done: (error: Error | null) => void): void
}
interface DriverClasses {
  readonly Connection: new (socket: Socket) => DriverConnection
  readonly ChannelModel: new (connection: DriverConnection) => ChannelModel
}

/** amqplib does not export these classes. Returns null in a bundle, where its files do not exist. */
function loadDriverClasses(): DriverClasses | null {
  try {
    const inAmqplib = createRequire(createRequire(import.meta.url).resolve('amqplib'))
    // A bundle may find another installation of amqplib than the one it contains.
    if ((inAmqplib('./channel_api.js') as { readonly connect: unknown }).connect !== connect) return null
    return { ...inAmqplib('./lib/connection.js'), ...inAmqplib('./lib/channel_model.js') } as DriverClasses
  } catch {
    return null
  }
}

/** The broker has closed a connection before it was open. The message is what it said. */
export class ConnectionRefused extends Error {
  override readonly name = 'ConnectionRefused'
  /** AMQP's reply code. */
  readonly code: number

  constructor({ replyCode, replyText }: CloseFields, cause: unknown) {
    super(replyText, { cause })
    this.code = replyCode
  }
}

interface CloseFields {
  readonly replyCode: number
  readonly replyText: string
}

const closeMethod = (10 << 16) | 50
/** What RabbitMQ offers as well; amqplib takes the smaller one. */
const defaultFrameMax = 131_072

/** Bursts of small frames leave in few system calls: with Node's 16 KiB, a batch of tasks takes twenty. */
const writableHighWaterMark = 262_144

const capabilities = {
  publisher_confirms: true,
  exchange_exchange_bindings: true,
  'basic.nack': true,
  consumer_cancel_notify: true,
  'connection.blocked': true,
  authentication_failure_close: true,
}

/**
 * Connects and shakes hands. Rejects with {@link ConnectionRefused}, or with the fault of the network. `signal` ends the
 * socket, now and later: the one way to do so without the peer's help.
 */
export async function openConnection(
  address: BrokerAddress,
  name: string,
  signal: AbortSignal,
  logger: Logger,
): Promise<ChannelModel> {
  const driver = loadDriverClasses()
  if (driver === null) {
    logger.info(
      "amqplib's files were not found, as in a bundle; a refused connection may lack the broker's reason",
    )
    return openWithPublicApi(address, name, signal)
  }
  const socket = await connectedSocket(address, signal)
  const connection = new driver.Connection(socket)
  const refusal = watchForRefusal(connection)
  try {
    await new Promise<void>((resolve, reject) =>
      connection.open(openFields(address, name), (error) => (error === null ? resolve() : reject(error))),
    )
  } catch (error) {
    socket.destroy()
    const fields = refusal()
    throw fields === null ? error : new ConnectionRefused(fields, error)
  }
  delete connection.recvFrame
  return new driver.ChannelModel(connection)
}

/** The same connection, except that a refusal may lack the broker's reason. */
function openWithPublicApi(address: BrokerAddress, name: string, signal: AbortSignal): Promise<ChannelModel> {
  const { isSecure, host: hostname, port, user: username, password, virtualHost, options } = address
  const target = { protocol: isSecure ? 'amqps' : 'amqp', hostname, port, username, password }
  const clientProperties = { product: 'celeriac', connection_name: name }
  const socketOptions = { signal, writableHighWaterMark, noDelay: true, keepAlive: true, clientProperties }
  return connect(
    { ...target, vhost: encodeURIComponent(virtualHost), frameMax: defaultFrameMax, ...options },
    {
      ...socketOptions,
      credentials: credentialsOf(address),
      ...(isSecure && loadTlsOptions(hostname, address.tls ?? {})),
    },
  )
}

function connectedSocket(
  { host, port, isSecure, tls = {} }: BrokerAddress,
  signal: AbortSignal,
): Promise<Socket> {
  const options = { host, port, signal, writableHighWaterMark }
  return new Promise((resolve, reject) => {
    const socket = isSecure ? connectTls({ ...options, ...loadTlsOptions(host, tls) }) : connectTcp(options)
    socket.once('error', reject)
    socket.once(isSecure ? 'secureConnect' : 'connect', () => {
      socket.off('error', reject)
      socket.setNoDelay(true)
      socket.setKeepAlive(true)
      resolve(socket)
    })
  })
}

/** Reads over amqplib's shoulder until the connection is open; gives what the broker closed it with. */
function watchForRefusal(connection: DriverConnection): () => CloseFields | null {
  const read = connection.recvFrame?.bind(connection)
  let refusal: CloseFields | null = null
  connection.recvFrame = () => {
    const frame = read?.() as { readonly id?: number; readonly fields?: CloseFields } | false
    if (frame !== false && frame.id === closeMethod) refusal = frame.fields ?? null
    return frame
  }
  return () => refusal
}

/** With EXTERNAL, RabbitMQ takes the user's name from the client certificate. */
const credentialsOf = ({ user, password, tls }: BrokerAddress): { mechanism: string; response(): Buffer } =>
  tls?.auth_mechanism === undefined ? credentials.plain(user, password) : credentials.external()

function openFields(address: BrokerAddress, name: string): object {
  const { virtualHost, options } = address
  const login = credentialsOf(address)
  return {
    clientProperties: {
      product: 'celeriac',
      platform: `Node.js ${process.version}`,
      capabilities,
      connection_name: name,
    },
    mechanism: login.mechanism,
    response: login.response(),
    locale: 'en_US',
    channelMax: options.channelMax ?? 0,
    frameMax: options.frameMax ?? defaultFrameMax,
    heartbeat: options.heartbeat,
    virtualHost,
    capabilities: '',
    insist: 0,
  }
}
