import { randomBytes } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { OwnRabbit, type OwnRabbitOptions } from './own-rabbit.ts'
import { ensureCondaPrograms, probePort, ServiceProcess } from './own-service.ts'
import { freePort } from './processes.ts'

export interface OwnRabbitClusterOptions extends Pick<OwnRabbitOptions, 'settings' | 'plugins'> {
  /** @default 3 */
  readonly size?: number
}

/** RabbitMQ 4.2 nodes on loopback. They have their own port mapper, so the machine's node never meets them. */
export class OwnRabbitCluster {
  readonly nodes: OwnRabbit[] = []
  readonly #home: string
  readonly #portMapper: ServiceProcess

  private constructor(home: string, portMapper: ServiceProcess) {
    this.#home = home
    this.#portMapper = portMapper
  }

  static async start({ size = 3, ...options }: OwnRabbitClusterOptions = {}): Promise<OwnRabbitCluster> {
    const programs = await ensureCondaPrograms('rabbitmq')
    const home = await mkdtemp(join(tmpdir(), 'celeriac-cluster-'))
    await writeFile(join(home, '.erlang.cookie'), randomBytes(16).toString('hex'), { mode: 0o400 })
    const port = await freePort()
    const portMapper = new ServiceProcess({
      file: join(programs, 'epmd'),
      args: ['-port', String(port), '-address', '127.0.0.1'],
      env: {},
      logFile: join(home, 'epmd.log'),
    })
    const cluster = new OwnRabbitCluster(home, portMapper)
    const env = {
      HOME: home,
      ERL_EPMD_PORT: String(port),
      // One scheduler thread each lets three nodes share a small machine.
      RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: '+S 1:1',
    }
    try {
      await portMapper.until(() => probePort(port))
      const starts = await Promise.allSettled(
        Array.from({ length: size }, async () =>
          cluster.nodes.push(await OwnRabbit.start({ ...options, programs, env })),
        ),
      )
      for (const start of starts) if (start.status === 'rejected') throw start.reason
      for (const node of cluster.nodes.slice(1)) await node.ctl('join_cluster', cluster.node(0).nodeName)
    } catch (error) {
      await cluster.destroy()
      throw error
    }
    return cluster
  }

  node(index: number): OwnRabbit {
    const node = this.nodes[index]
    if (node === undefined) throw new Error(`the cluster has no node ${index}`)
    return node
  }

  /** The failover list of all nodes, beginning with this one. */
  url(first = 0, virtualHost = ''): string {
    return this.nodes
      .map((_, index) => `${this.node((first + index) % this.nodes.length).url}/${virtualHost}`)
      .join(';')
  }

  async destroy(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.destroy()))
    await this.#portMapper.end('SIGKILL')
    await rm(this.#home, { recursive: true, force: true })
  }
}
