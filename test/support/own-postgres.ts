import { execFile } from 'node:child_process'
import { chown, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import pg from 'pg'
import { undoOnFailure } from './clean-up.ts'
import { accountOf, requireProgram, ServiceProcess } from './own-service.ts'
import { freePort } from './processes.ts'

const run = promisify(execFile)

type Settings = Readonly<Record<string, string>>

/** A PostgreSQL cluster of a test's own. */
export class OwnPostgres {
  /** Of the database `postgres`, as its superuser. */
  readonly url: string
  readonly port: number
  readonly #directory: string
  readonly #account: { readonly uid: number; readonly gid: number } | undefined
  readonly #settings: Settings
  #process: ServiceProcess

  private constructor(
    directory: string,
    port: number,
    account: { readonly uid: number; readonly gid: number } | undefined,
    settings: Settings,
  ) {
    this.#settings = settings
    this.#directory = directory
    this.#account = account
    this.port = port
    this.url = `postgres://postgres@127.0.0.1:${port}/postgres`
    this.#process = this.#spawn()
  }

  /** Resolves when it answers, after about two seconds. */
  static start(settings: Settings = {}): Promise<OwnPostgres> {
    // With the character type C, searches would ignore the case of ASCII letters only.
    const characters = process.platform === 'darwin' ? 'en_US.UTF-8' : 'C.UTF-8'
    const flags = ['-U', 'postgres', '-A', 'trust', '-E', 'UTF8', '--no-locale', `--lc-ctype=${characters}`]
    return OwnPostgres.#create('initdb', flags, settings)
  }

  /** A streaming standby. With `isSynchronous`, a commit waits until the standby has it. */
  async startStandby({ isSynchronous = false } = {}): Promise<OwnPostgres> {
    const flags = ['--dbname', this.url, '--write-recovery-conf', '--checkpoint=fast']
    const standby = await OwnPostgres.#create('pg_basebackup', flags)
    if (isSynchronous) await this.configure({ synchronous_standby_names: '*' })
    return standby
  }

  async promote(): Promise<void> {
    await this.sql('SELECT pg_promote()')
  }

  /** Changes settings and writes files into the data directory, such as `pg_hba.conf`. New sessions have them. */
  async configure(settings: Settings, files: Readonly<Record<string, string>> = {}): Promise<void> {
    for (const [name, text] of Object.entries(files)) {
      const path = join(this.#directory, 'data', name)
      await writeFile(path, text, { mode: 0o600 })
      if (this.#account) await chown(path, this.#account.uid, this.#account.gid)
    }
    for (const [name, value] of Object.entries(settings))
      await this.sql(`ALTER SYSTEM SET ${name} = '${value}'`)
    const loadedAt = async (): Promise<string> =>
      JSON.stringify(await this.sql('SELECT pg_conf_load_time()::text'))
    const before = await loadedAt()
    await this.sql('SELECT pg_reload_conf()')
    await this.#process.until(async () => {
      if ((await loadedAt()) === before) throw new Error('the settings are not loaded yet')
    })
  }

  static async #create(
    program: string,
    flags: readonly string[],
    settings: Settings = {},
  ): Promise<OwnPostgres> {
    const directory = await mkdtemp(join(tmpdir(), 'celeriac-postgres-'))
    // The server refuses to run as root.
    const account = process.getuid?.() === 0 ? accountOf('postgres', 'nobody') : undefined
    if (account) await chown(directory, account.uid, account.gid)
    const args = ['-D', join(directory, 'data'), '--no-sync', ...flags]
    await undoOnFailure(
      () => run(requireProgram(program, 'PostgreSQL'), args, { ...account, cwd: directory }),
      () => rm(directory, { recursive: true, force: true }),
    )
    const postgres = new OwnPostgres(directory, await freePort(), account, settings)
    await undoOnFailure(
      () => postgres.#untilUp(),
      () => postgres.destroy(),
    )
    return postgres
  }

  get isRunning(): boolean {
    return this.#process.isRunning
  }

  /** `fast` ends all sessions in order; `immediate` ends as a crash does, the next start recovers. */
  async stop(mode: 'fast' | 'immediate' = 'fast'): Promise<void> {
    await this.#process.end(mode === 'fast' ? 'SIGINT' : 'SIGQUIT')
  }

  /** After `stop`: the same cluster on the same data. */
  async startAgain(): Promise<void> {
    this.#process = this.#spawn()
    await this.#untilUp()
  }

  /** SIGSTOP of the server and all its sessions: connections stay open, nothing moves. */
  async freeze(): Promise<void> {
    await this.#signalAll('SIGSTOP')
  }

  async thaw(): Promise<void> {
    await this.#signalAll('SIGCONT')
  }

  /** New transactions of all sessions, old and new ones, may only read; `false` takes it back. */
  async setReadOnly(isReadOnly: boolean): Promise<void> {
    await this.sql(`ALTER SYSTEM SET default_transaction_read_only = ${isReadOnly ? 'on' : 'off'}`)
    await this.sql('SELECT pg_reload_conf()')
  }

  /** One statement as the superuser, in a session of its own that may write. */
  async sql<Row extends object>(text: string, params: readonly unknown[] = []): Promise<readonly Row[]> {
    const client = new pg.Client({
      connectionString: this.url,
      connectionTimeoutMillis: 5_000,
      options: '-c default_transaction_read_only=off -c search_path=celeriac,public',
    })
    await client.connect()
    try {
      return (await client.query<Row>(text, [...params])).rows
    } finally {
      await client.end()
    }
  }

  /** What the server has logged, for failure messages. */
  async log(): Promise<string> {
    return readFile(join(this.#directory, 'server.log'), 'utf8')
  }

  /** Ends it and removes its data. */
  async destroy(): Promise<void> {
    // pgrep fails if the server has no children yet.
    if (this.isRunning) await this.thaw().catch(() => undefined)
    await this.stop('immediate')
    await rm(this.#directory, { recursive: true, force: true })
  }

  #spawn(): ServiceProcess {
    const settings = {
      port: this.port,
      listen_addresses: '127.0.0.1',
      unix_socket_directories: '',
      // Processes die here, machines do not: what is written is there after a crash.
      fsync: 'off',
      max_connections: 300,
      timezone: 'UTC',
      ...this.#settings,
    }
    return new ServiceProcess({
      file: requireProgram('postgres', 'PostgreSQL'),
      args: [
        '-D',
        join(this.#directory, 'data'),
        ...Object.entries(settings).flatMap(([name, value]) => ['-c', `${name}=${value}`]),
      ],
      // On macOS, the server refuses to start without a valid locale.
      env: { LC_ALL: 'C' },
      logFile: join(this.#directory, 'server.log'),
      ...(this.#account ? { account: this.#account } : {}),
    })
  }

  #untilUp(): Promise<void> {
    return this.#process.until(async () => void (await this.sql('SELECT 1')))
  }

  /** Sessions are processes in groups of their own. */
  async #signalAll(signal: NodeJS.Signals): Promise<void> {
    const { pid } = this.#process
    // The server stops before its sessions are listed, or one that it starts meanwhile would keep answering.
    process.kill(pid, signal)
    const { stdout } = await run('pgrep', ['-P', String(pid)])
    const children = stdout
      .split('\n')
      .map(Number)
      .filter((child) => child > 0)
    for (const each of children) {
      try {
        process.kill(each, signal)
      } catch {
        // A session that has just ended.
      }
    }
  }
}
