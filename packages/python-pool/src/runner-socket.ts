import { messageOf, type Clock } from '@celeriac/core'
import { createScratchFolder, type Logger, type ScratchFolder } from '@celeriac/runtime'
import { randomBytes, timingSafeEqual } from 'node:crypto'
import { createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { FrameDecoder } from './frame-codec.ts'
import { maxHelloBytes, parseHello, type HelloFrame } from './frames.ts'

/** A connection whose peer proved to know the token. */
export interface Handshake {
  readonly hello: HelloFrame
  /** It is paused and still holds what arrived behind the hello. Resume it once listeners are there. */
  readonly socket: Socket
}

interface RunnerSocketOptions {
  readonly clock: Clock
  readonly logger: Logger
  readonly onHandshake: (handshake: Handshake) => void
}

/** A Unix socket's path has room for 107 bytes on Linux and 103 on macOS. */
const maxSocketPathBytes = 100
const helloTimeoutMs = 10_000

/**
 * The Unix socket that the Python processes connect to. It lies in a directory that only this user can enter, and every
 * connection must name the token of this process first: a process left over from an earlier worker is turned away.
 */
export class RunnerSocket {
  readonly path: string
  readonly token = randomBytes(24).toString('base64url')
  readonly #folder: ScratchFolder
  readonly #server = createServer()
  readonly #connections = new Set<Socket>()

  private constructor(folder: ScratchFolder) {
    this.#folder = folder
    this.path = path.join(folder.path, 'runner.sock')
  }

  static async open(options: RunnerSocketOptions): Promise<RunnerSocket> {
    const socket = new RunnerSocket(await createScratchFolder(socketRoot()))
    const server = socket.#server
    server.on('connection', (connection) => socket.#greet(connection, options))
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject)
      server.listen(socket.path, resolve)
    })
    server.on('error', (err) => options.logger.error({ err }, 'the runner socket failed'))
    return socket
  }

  async close(): Promise<void> {
    for (const connection of this.#connections) connection.destroy()
    await new Promise<void>((resolve) => {
      this.#server.close(() => resolve())
    })
    await this.#folder.remove()
  }

  #greet(connection: Socket, options: RunnerSocketOptions): void {
    this.#connections.add(connection)
    connection.on('close', () => this.#connections.delete(connection))
    // A reset connection is a closed one; 'close' follows.
    connection.on('error', () => {})
    const decoder = new FrameDecoder(maxHelloBytes)
    const refuse = (reason: string): void => {
      options.logger.warn({ reason }, 'a connection to the runner socket was refused')
      connection.destroy()
    }
    let refusal: NodeJS.Immediate | undefined
    // If this process was blocked, for example by a migration, the hello may be waiting to be read.
    const cancelTimer = options.clock.after(helloTimeoutMs, () => {
      refusal = setImmediate(refuse, 'no hello in time')
    })
    const cancelTimeout = (): void => {
      cancelTimer()
      clearImmediate(refusal)
    }
    connection.once('close', cancelTimeout)
    const onData = (chunk: Buffer): void => {
      decoder.push(chunk)
      try {
        const frame = decoder.next()
        if (frame === undefined) return
        const hello = parseHello(frame)
        if (!isSameToken(hello.token, this.token)) return refuse('wrong token')
        cancelTimeout()
        connection.off('data', onData)
        connection.pause()
        const rest = decoder.takeRest()
        if (rest.length > 0) connection.unshift(rest)
        options.onHandshake({ hello, socket: connection })
      } catch (error) {
        refuse(messageOf(error))
      }
    }
    connection.on('data', onData)
  }
}

function socketRoot(): string {
  const root = tmpdir()
  return Buffer.byteLength(root) + '/celeriac-XXXXXX/runner.sock'.length <= maxSocketPathBytes ? root : '/tmp'
}

function isSameToken(given: string, expected: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(expected)]
  return a.length === b.length && timingSafeEqual(a, b)
}
