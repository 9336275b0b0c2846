import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'

const execute = promisify(execFile)

/** Folders outside the checkout, as users have them: projects, and one cache for the Python environment of all. */
export class Projects {
  readonly directory: string
  /** All files of a test run have the same one, which the runner deletes. */
  readonly shared: string
  readonly cache: string

  private constructor(directory: string) {
    this.directory = directory
    this.shared = join(process.env['TEST_RUN_FOLDER'] || directory, 'install')
    this.cache = join(directory, 'cache')
  }

  static async create(): Promise<Projects> {
    return new Projects(await mkdtemp(join(tmpdir(), 'celeriac-install-')))
  }

  /** An empty project with these packages in it. */
  async install(
    name: string,
    args: readonly string[],
    env: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    const project = join(this.directory, name)
    await mkdir(project)
    await writeFile(join(project, 'package.json'), '{ "private": true, "type": "module" }')
    await this.run(project, 'npm', ['install', ...args], env)
    return project
  }

  /** Rejects with all that the command printed. */
  async run(
    cwd: string,
    command: string,
    args: readonly string[],
    env: Readonly<Record<string, string>> = {},
  ): Promise<{ readonly stdout: string; readonly stderr: string }> {
    return execute(command, args, {
      cwd,
      env: { ...this.environment, ...env },
      maxBuffer: 1 << 26,
    }).catch((cause: { stdout: string; stderr: string }) => {
      throw new Error(`${command} ${args.join(' ')}:\n${cause.stdout}${cause.stderr}`, { cause })
    })
  }

  /** Nothing of the checkout and of the tests; pip's own cache stays where it is. */
  get environment(): NodeJS.ProcessEnv {
    const inherited = Object.entries(process.env).filter(
      ([name]) =>
        !/^(?:CELERIAC_|TEST_|VITEST|NODE_ENV|NODE_OPTIONS|PYTHONPATH|npm_(?:package|lifecycle))/.test(name),
    )
    return {
      ...Object.fromEntries(inherited),
      XDG_CACHE_HOME: this.cache,
      npm_config_audit: 'false',
      npm_config_fund: 'false',
      npm_config_prefer_offline: 'true',
      // pip would compile every module, and the tests import few of them.
      PIP_COMPILE: 'false',
      PIP_CACHE_DIR: process.env['PIP_CACHE_DIR'] ?? join(homedir(), '.cache', 'pip'),
    }
  }

  async remove(): Promise<void> {
    await execute('chmod', ['-R', 'u+w', this.directory])
    await rm(this.directory, { recursive: true, force: true })
  }
}
