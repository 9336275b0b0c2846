import assert from 'node:assert/strict'
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { requireProgram } from './own-service.ts'
import { freePort } from './processes.ts'
import { until } from './until.ts'

/** A Redis server or sentinel on the loopback address, which a test may kill. It keeps nothing on disk. */
export class OwnRedis {
  readonly port: number
  readonly #child: ChildProcess
  readonly #folder: string
  #output = ''

  private constructor(port: number, folder: string, args: readonly string[]) {
    this.port = port
    this.#folder = folder
    this.#child = spawn(requireProgram('redis-server', 'Redis'), args, {
      cwd: folder,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream?.setEncoding('utf8').on('data', (text: string) => (this.#output += text))
  }

  /** `settings` are lines of redis.conf. With `tls-` settings, the port speaks only TLS. */
  static async start(settings: readonly string[] = []): Promise<OwnRedis> {
    const has = (start: string): boolean => settings.some((line) => line.startsWith(start))
    const port = await freePort()
    const folder = await mkdtemp(join(tmpdir(), 'celeriac-redis-'))
    const ports = has('tls-') ? ['port 0', `tls-port ${port}`] : [`port ${port}`]
    const role = has('sentinel ') ? [] : ['save ""', 'repl-diskless-sync-delay 0']
    await writeFile(
      join(folder, 'redis.conf'),
      ['bind 127.0.0.1', ...ports, ...role, ...settings, ''].join('\n'),
    )
    const server = new OwnRedis(port, folder, ['redis.conf', ...(has('sentinel ') ? ['--sentinel'] : [])])
    await server.logs(/Ready to accept|\+monitor/).catch(async (error: unknown) => {
      await server.kill()
      throw error
    })
    return server
  }

  /** Waits for a line of the server's log. */
  logs(line: RegExp): Promise<void> {
    return until(() => assert.match(this.#output, line), { timeoutMs: 60_000, intervalMs: 50 })
  }

  async kill(): Promise<void> {
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      const ended = once(this.#child, 'exit')
      this.#child.kill('SIGKILL')
      await ended
    }
    await rm(this.#folder, { recursive: true, force: true })
  }
}
