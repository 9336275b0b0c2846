/**
 * Decides when the on-demand platform stops (ADR 0064). One command holds it at a time: the first through standard input and
 * output, and later ones through a socket. It stops when its holder is gone, unless that has asked it to stay.
 *
 * The first holder sends `key KEY` if it may ask that, and later ones must have the same key. A holder ends with
 * `stay SECONDS`, and the platform answers `staying` or stops. A later holder gets the log as `log TEXT`.
 */
import type { Clock } from '@celeriac/core'
import { createScratchFolder, type ScratchFolder, type Service } from '@celeriac/runtime'
import { idleNotePath, idleSocketName } from '@celeriac/runtime/idle-platform'
import { once } from 'node:events'
import { existsSync, fstatSync, openSync, statSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { createServer, type Server, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { forgetServer, noteServer } from '../client/admin-token-file.ts'

const checkEveryMs = 100
/** A socket's path has about 100 bytes, and the scratch folder adds its names. */
const longestRootBytes = 70

export interface LingerOptions {
  readonly dataDir: string
  readonly clock: Clock
  readonly url: () => string
  /** Describes the settings and code that a new platform would load now. Null forbids staying. */
  readonly describeInputs: () => Promise<string | null>
  /** Stops the services in good order. */
  readonly stop: () => void
  /** Ends the process without another write. */
  readonly abandon: () => void
}

/** It is the last of the services, so it is the first to learn of a stop. */
export class Linger implements Service {
  readonly name = 'linger'
  readonly #options: LingerOptions
  #state: 'held' | 'idle' | 'stopping' = 'held'
  #key: string | null = null
  #inputs: Promise<string | null> | null = null
  #laterHolder: Socket | null = null
  #folder: ScratchFolder | null = null
  #server: Server | null = null
  #cancelStay = (): void => {}
  #cancelCheck = (): void => {}
  /** The descriptors stay open, so that no new file can get the same inode. */
  readonly #ownFiles = new Map<string, number>()

  constructor(options: LingerOptions) {
    this.#options = options
  }

  /** Call it before Python loads anything, so that an edit during the start counts as a change. */
  recordInputs(): void {
    if (this.#key !== null) this.#inputs = this.#options.describeInputs().catch(() => null)
  }

  /** Returns false if the text belongs on this process's standard error. */
  tryLog(text: string): boolean {
    this.#laterHolder?.write(text.replaceAll(/^(?=.)/gm, 'log '))
    return this.#laterHolder !== null
  }

  async start(): Promise<void> {
    for (const name of ['pglite/PG_VERSION', 'artifacts', 'token'])
      this.#remember(join(this.#options.dataDir, name))
  }

  async stop(): Promise<void> {
    this.#state = 'stopping'
    this.#cancelStay()
    if (this.#server !== null) this.#checkFiles()
  }

  /** Call it once the locks are free. Callers that wait for the stop stay connected until the process ends. */
  async close(): Promise<void> {
    this.#cancelCheck()
    if (this.#folder === null) return
    await rm(idleNotePath(this.#options.dataDir), { force: true })
    this.#server?.close()
    await this.#folder.remove()
  }

  /** Follows the command that holds the platform. */
  serve(input: Readable, output: Writable): void {
    let hasLeft = false
    const onGone = (): unknown => hasLeft || this.#end()
    createInterface({ input })
      .on('error', onGone)
      .on('close', onGone)
      .on('line', (line) => {
        const [word, value = ''] = line.split(' ')
        if (word === 'key') this.#key = value
        if (word !== 'stay') return
        hasLeft = true
        this.#stay(Number(value)).then(
          (stays) => (stays ? void output.write('staying\n') : this.#end()),
          () => this.#end(),
        )
      })
  }

  async #stay(seconds: number): Promise<boolean> {
    const { dataDir, clock } = this.#options
    if (seconds === 0 || (await this.#inputs) === null || !this.#isHeld()) return false
    this.#checkFiles()
    // Other clients would start work that the end of the stay cuts short, so they must not find the address.
    await forgetServer(dataDir)
    if (this.#server === null) await this.#listen()
    if (!this.#isHeld()) return false
    this.#laterHolder = null
    this.#state = 'idle'
    this.#cancelStay = clock.after(seconds * 1_000, () => this.#end())
    return true
  }

  async #listen(): Promise<void> {
    const { dataDir } = this.#options
    const root = Buffer.byteLength(tmpdir()) > longestRootBytes ? '/tmp' : tmpdir()
    this.#folder = await createScratchFolder(root)
    const path = join(this.#folder.path, idleSocketName)
    this.#server = createServer((socket) => {
      socket.unref().on('error', () => {})
      socket.once('data', (line) => void this.#answer(socket, line.toString()).catch(() => this.#end()))
    }).unref()
    await once(this.#server.listen(path), 'listening')
    await writeFile(idleNotePath(dataDir), path, { mode: 0o600 })
    this.#remember(idleNotePath(dataDir))
  }

  async #answer(socket: Socket, line: string): Promise<void> {
    const { dataDir, url, describeInputs } = this.#options
    if (this.#state === 'held') return void socket.end('busy\n')
    if (this.#state === 'stopping' || line !== `${this.#key}\n`) return this.#end()
    this.#state = 'held'
    this.#cancelStay()
    this.serve(socket, socket)
    if ((await describeInputs()) !== (await this.#inputs)) return this.#end()
    this.#checkFiles()
    await noteServer(dataDir, { url: url() })
    if (!this.#isHeld()) return
    socket.write('yours\n')
    this.#laterHolder = socket
  }

  /** A signal can begin the stop during any wait. */
  #isHeld(): boolean {
    return this.#state === 'held'
  }

  #end(): void {
    if (this.#state !== 'stopping') this.#options.stop()
    this.#state = 'stopping'
  }

  #remember(path: string): void {
    if (existsSync(path)) this.#ownFiles.set(path, openSync(path, 'r'))
  }

  /**
   * The database opens its files by their paths, so even a stop in good order would damage an installation that has taken
   * the place of this one. A database that was moved recovers as it does after a crash.
   */
  #checkFiles(): void {
    this.#cancelCheck()
    if (![...this.#ownFiles].every(isInPlace)) this.#options.abandon()
    this.#cancelCheck = this.#options.clock.after(checkEveryMs, () => this.#checkFiles())
  }
}

function isInPlace([path, descriptor]: readonly [string, number]): boolean {
  try {
    const [found, own] = [statSync(path, { bigint: true }), fstatSync(descriptor, { bigint: true })]
    return found.ino === own.ino && found.dev === own.dev
  } catch {
    return false
  }
}
