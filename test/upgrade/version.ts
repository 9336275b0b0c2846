import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, existsSync, mkdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { asPacked, freePort, root } from '../support/processes.ts'
import { until } from '../support/until.ts'

/** A built checkout of the project: this one, or a release in a folder of its own. */
export interface Version {
  readonly name: string
  readonly folder: string
}

/** The commit of 0.6.0. Its processes must work beside those of this version. */
export const previousRelease = 'f02eb430'

export const thisVersion: Version = { name: 'new', folder: root }

/** Copies a module of tasks into the version's folder, where it imports that version. */
export function placeModule({ folder }: Version, name: string): string {
  const file = join(folder, '.cache', basename(name))
  mkdirSync(join(folder, '.cache'), { recursive: true })
  copyFileSync(join(import.meta.dirname, name), file)
  return file
}

/** Unpacks the commit into the folder, and installs and builds it. A folder that is built already is used again. */
export function buildRelease(commit: string, folder: string): Version {
  if (!existsSync(join(folder, 'apps/cli/dist'))) {
    mkdirSync(folder, { recursive: true })
    run('git', ['archive', `--output=${join(folder, 'sources.tar')}`, commit], root)
    run('tar', ['-xf', 'sources.tar'], folder)
    run('npm', ['ci', '--no-audit', '--no-fund', '--prefer-offline', '--ignore-scripts'], folder)
    // Only the command and its packages run here, and their types were checked before the release.
    run('npx', ['tsc', '-b', 'apps/cli', '--noCheck'], folder)
  }
  return { name: 'old', folder }
}

/** Returns the program's output, and throws it if the program fails. */
export function run(program: string, args: readonly string[], cwd = root, env = {}): string {
  const options = { cwd, env: { ...process.env, ...env }, encoding: 'utf8' } as const
  const { status, stdout, stderr } = spawnSync(program, args, options)
  if (status !== 0) throw new Error(`${program} ${args.join(' ')}:\n${stdout}${stderr}`)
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
