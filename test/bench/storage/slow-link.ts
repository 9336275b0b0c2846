import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

interface Limits {
  /** Added to each round trip. */
  readonly latency_ms: number
  /** For each direction, shared by all connections. */
  readonly megabytes_per_s: number
}

/** A TCP proxy on loopback that behaves like the network to a distant server. */
export class SlowLink {
  readonly limits: Limits
  readonly #server = createServer({ noDelay: true })
  readonly #sockets = new Set<Socket>()
  readonly #up = { bytes: 0, freeAt: 0 }
  readonly #down = { bytes: 0, freeAt: 0 }

  private constructor(limits: Limits) {
    this.limits = limits
  }

  static async open(port: number, limits: Limits): Promise<SlowLink> {
    const link = new SlowLink(limits)
    link.#server.on('connection', (client) => {
      const upstream = connect({ host: '127.0.0.1', port, noDelay: true })
      link.#carry(client, upstream, link.#up)
      link.#carry(upstream, client, link.#down)
    })
    await once(link.#server.listen(0, '127.0.0.1'), 'listening')
    return link
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  get downloadedBytes(): number {
    return this.#down.bytes
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy()
    await once(this.#server.close(), 'close')
  }

  #carry(from: Socket, to: Socket, line: { bytes: number; freeAt: number }): void {
    let delivered = Promise.resolve()
    this.#sockets.add(from)
    from.on('data', (chunk: Buffer) => {
      line.bytes += chunk.length
      line.freeAt =
        Math.max(line.freeAt, performance.now()) + chunk.length / this.limits.megabytes_per_s / 1_000
      const dueAt = line.freeAt + this.limits.latency_ms / 2
      delivered = delivered.then(async () => {
        if (dueAt > performance.now()) await sleep(dueAt - performance.now())
        to.write(chunk)
      })
    })
    from.on('error', () => to.destroy())
    from.on('close', () => {
      this.#sockets.delete(from)
      delivered = delivered.then(() => void to.end())
    })
  }
}
