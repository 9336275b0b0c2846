// Spark as another OS user than Celeriac, set up as docs/reference/compute.md#shared-file-system says. Only root can switch users.
import { execFileSync, spawnSync } from 'node:child_process'
import { chmod, chown, mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { accountOf } from '../support/own-service.ts'
import type { SparkHost } from './spark-cluster.ts'

/** Root's capabilities would hide every missing permission. */
const WITHOUT_OVERRIDES = '-dac_override,-dac_read_search,-fowner'

export interface OtherUser extends SparkHost {
  /** An artifact store that belongs to the group of both users. */
  readonly store: string
  /** Goes before a command of Celeriac: it then is an ordinary member of that group. */
  readonly asMember: readonly [string, ...string[]]
  remove(): Promise<void>
}

export async function prepareOtherUser(python: string): Promise<OtherUser> {
  if (process.getuid?.() !== 0) throw new Error('only root can run Spark as another user')
  const account = accountOf('nobody')
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-other-user-'))
  await chmod(folder, 0o755)
  const store = join(folder, 'store')
  await mkdir(store)
  await chown(store, 0, account.gid)
  await chmod(store, 0o2770)
  const capabilities = [`--bounding-set=${WITHOUT_OVERRIDES}`, `--inh-caps=${WITHOUT_OVERRIDES}`]
  return {
    ...(await copyEnvironment(python, folder, account)),
    account,
    store,
    asMember: ['setpriv', `--groups=${account.gid}`, ...capabilities],
    remove: () => rm(folder, { recursive: true, force: true, maxRetries: 5 }),
  }
}

/** The environment, and often its interpreter, are in root's home, which nobody else may enter. */
async function copyEnvironment(python: string, folder: string, account: { uid: number; gid: number }) {
  const ask = (interpreter: string, expression: string): string =>
    execFileSync(interpreter, ['-c', `import sys, sysconfig; print(${expression})`], {
      encoding: 'utf8',
    }).trim()
  let base = ask(python, 'sys.base_prefix')
  const env: Record<string, string> = {}
  if (spawnSync('test', ['-x', base], account).status !== 0) {
    base = linkTree(base, join(folder, 'base'))
    env['LD_LIBRARY_PATH'] = join(base, 'lib')
  }
  execFileSync(join(base, 'bin', 'python3'), ['-m', 'venv', '--without-pip', join(folder, 'venv')])
  const copy = join(folder, 'venv', 'bin', 'python')
  const packages = ask(copy, 'sysconfig.get_path("purelib")')
  await rm(packages, { recursive: true })
  linkTree(ask(python, 'sysconfig.get_path("purelib")'), packages)
  execFileSync('find', [dirname(dirname(copy)), '-type', 'd', '-exec', 'chmod', 'a+rx', '{}', '+'])
  await chmod(join(folder, 'venv', 'pyvenv.cfg'), 0o644)
  return { python: copy, env }
}

function linkTree(source: string, target: string): string {
  // Hard links do not cross file systems.
  if (spawnSync('cp', ['-alT', source, target]).status !== 0) execFileSync('cp', ['-aT', source, target])
  return target
}
