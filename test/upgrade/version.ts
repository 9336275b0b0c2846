import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { asPacked, freePort, root } from '../support/processes.ts'
import { until } from '../support/until.ts'

/** A built checkout of the project: this one, or an older commit in a working tree of its own. */
export interface Version {
  readonly name: string
  readonly folder: string
}

export const thisVersion: Version = { name: 'new', folder: root }

export const readNumber = ({ folder }: Version): string =>
  JSON.parse(readFileSync(join(folder, 'apps/cli/package.json'), 'utf8')).version

/** Whether its workers accept a list of revoked ids in `hello`, as releases from 0.2.0 do. */
export const readsRevokedLists = ({ folder }: Version): boolean =>
  existsSync(join(folder, 'packages/store/migrations/0019_partition_layout.sql'))

/** Whether it has waits, items, child runs, approvals and the task history, as releases from 0.3.0 do. */
export const hasWorkflows = ({ folder }: Version): boolean =>
  existsSync(join(folder, 'packages/store/migrations/0034_run_annotations.sql'))

/** Whether it has teams, sensitive operators, exact values and models from users' code, as releases from 0.4.0 do. */
export const hasTeams = ({ folder }: Version): boolean =>
  existsSync(join(folder, 'packages/store/migrations/0051_acknowledgements.sql'))

/** Whether it has editions, durable calls, pauses of workers, private teams and verdicts, as releases after 0.4.0 do. */
export const hasEditions = ({ folder }: Version): boolean =>
  existsSync(join(folder, 'packages/store/migrations/0061_model_verdicts.sql'))

/** Whether it has locks, named bands and tags of calls, as releases from 0.6.0 do. */
export const hasLocks = ({ folder }: Version): boolean =>
  existsSync(join(folder, 'packages/store/migrations/0065_locks.sql'))

/** Copies a module of tasks into the version's folder, where it imports that version. */
export function placeModule({ folder }: Version, name: string): string {
  const file = join(folder, '.cache', name)
  mkdirSync(join(folder, '.cache'), { recursive: true })
  copyFileSync(join(import.meta.dirname, name), file)
  return file
}

const worktrees = join(root, '.cache', 'upgrade')

/** Checks the commit out beside the project, installs and builds it. What is there already is used again. */
export function oldVersion(ref: string, log: (line: string) => void): Version {
  const commit = run('git', ['rev-parse', '--verify', `${ref}^{commit}`], root).trim()
  const folder = join(worktrees, commit.slice(0, 7))
  if (!existsSync(folder)) {
    log(`${ref}: working tree in ${folder}`)
    run('git', ['worktree', 'add', '--detach', folder, commit], root)
  }
  if (!existsSync(join(folder, 'node_modules'))) {
    log(`${ref}: npm ci`)
    run('npm', ['ci', '--no-audit', '--no-fund', '--prefer-offline'], folder)
  }
  log(`${ref}: build`)
  // Only the command and its packages run here, and their types were checked before the release.
  run('npx', ['tsc', '-b', 'apps/cli', '--noCheck'], folder)
  return { name: `old (${commit.slice(0, 7)})`, folder }
}

function run(command: string, args: readonly string[], cwd: string): string {
  const { status, stdout, stderr } = spawnSync(command, args, { cwd, encoding: 'utf8' })
  if (status !== 0) throw new Error(`${command} ${args.join(' ')}:\n${stdout}${stderr}`)
  return stdout
}

/** A service of one version. */
export class Service {
  readonly label: string
  readonly url: string
  readonly child: ChildProcess
  #output = ''

  private constructor(label: string, url: string, child: ChildProcess) {
    this.label = label
    this.url = url
    this.child = child
    child.stdout?.setEncoding('utf8').on('data', (text: string) => (this.#output += text))
    child.stderr?.setEncoding('utf8').on('data', (text: string) => (this.#output += text))
  }

  /** Resolves when it is ready. */
  static async start(
    version: Version,
    args: readonly string[],
    env: Readonly<Record<string, string>>,
  ): Promise<Service> {
    const port = String(await freePort())
    const child = launch(version, args, { ...env, CELERIAC_HTTP_PORT: port })
    const service = new Service(`${version.name} ${args[0] ?? ''}`, `http://127.0.0.1:${port}`, child)
    try {
      await until(async () => {
        if (!service.isRunning) throw new Error('the process ended')
        const { status } = await fetch(`${service.url}/readyz`)
        if (status !== 200) throw new Error(`readyz answers ${status}`)
      })
    } catch (error) {
      await service.stop('SIGKILL')
      throw new Error(`${service.label} is not ready:\n${service.output}`, { cause: error })
    }
    return service
  }

  get isRunning(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null
  }

  get output(): string {
    return this.#output
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    if (!this.isRunning) return
    const ended = once(this.child, 'exit')
    this.child.kill(signal)
    await ended
  }
}

function launch(
  version: Version,
  args: readonly string[],
  env: Readonly<Record<string, string>>,
): ChildProcess {
  // Only this version has bundles, because older ones are merely compiled.
  const nodeFlags = version === thisVersion && args.includes('--import') ? [asPacked] : []
  const command = join(version.folder, 'apps', 'cli', 'bin', 'celeriac.mjs')
  return spawn(process.execPath, [...nodeFlags, command, ...args], {
    cwd: version.folder,
    // Extra certificates double the time that Node.js needs to start.
    env: { ...process.env, NO_COLOR: '1', NODE_EXTRA_CA_CERTS: undefined, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
}

/** A command of one version, to its end. */
export async function command(
  version: Version,
  args: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<{ readonly code: number | null; readonly output: string }> {
  const child = launch(version, args, env)
  let output = ''
  child.stdout?.setEncoding('utf8').on('data', (text: string) => (output += text))
  child.stderr?.setEncoding('utf8').on('data', (text: string) => (output += text))
  const [code] = (await once(child, 'close')) as [number | null]
  return { code, output }
}
