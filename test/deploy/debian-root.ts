import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, rename, rm } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { tryToInstall } from '../../scripts/debian-packages.mjs'
import { findProgram } from '../../scripts/requirements.mjs'

export const cacheDir = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'celeriac-tests')

/** The image that create-root.sh reproduces. */
export const baseImage = 'node:24-bookworm-slim'

/** Mounts and processes end with the command, and the machine never sees the mounts. */
const unshare = ['unshare', '--mount', '--propagation=private', '--pid', '--kill-child', '--mount-proc']

/** A root file system, and how commands run in it. */
export interface Root {
  readonly path: string
  readonly workdir: string
  readonly user: string
  /** The whole environment: nothing is inherited. */
  readonly env: Readonly<Record<string, string>>
  /** A folder of this machine that appears as /mnt. */
  readonly shared?: string
}

/** The words that run `command` as process 1 in a root. Other users than root have no capabilities. */
export function enterRoot(
  { path, workdir, user, env, shared = '' }: Root,
  command: readonly string[],
): string[] {
  const ids = [`--reuid=${user}`, `--regid=${user}`, '--clear-groups']
  const asUser = user === '0' ? [] : ['/usr/bin/setpriv', ...ids, '--bounding-set=-all', '--no-new-privs']
  const variables = Object.entries(env).map((pair) => pair.join('='))
  const inside = [...asUser, '/usr/bin/env', '-i', `--chdir=${workdir}`, ...variables, ...command]
  return [...unshare, 'sh', join(import.meta.dirname, 'enter-root.sh'), path, shared, ...inside]
}

/** Resolves with the standard output. A failure includes it, because compilers report their errors there. */
export async function execute([file = '', ...args]: readonly string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(file, args, { maxBuffer: 1 << 26 }).catch((cause) => {
    throw new Error(`${cause.message}${cause.stdout}`, { cause })
  })
  return stdout
}

/** The files of the base image, created on first use. Copy them before you run anything in them. */
export async function ensureBaseRoot(): Promise<string> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    throw new Error('the image tests install packages in a chroot: run them as root on Linux')
  const script = join(import.meta.dirname, 'create-root.sh')
  const digest = createHash('sha256')
    .update(await readFile(script))
    .digest('hex')
  const folder = join(cacheDir, `debian-root-${digest.slice(0, 12)}`)
  if (!existsSync(folder)) {
    if (findProgram('debootstrap') === null) tryToInstall(['debootstrap', 'debian-archive-keyring'])
    for (const program of ['debootstrap', 'micromamba'])
      if (findProgram(program) === null)
        throw new Error(`the image tests need ${program}: install it and run them again`)
    await mkdir(cacheDir, { recursive: true })
    const draft = await mkdtemp(`${folder}-`)
    try {
      await execute([...unshare, 'sh', script, join(draft, 'root')])
      // Another checkout may have finished first.
      if (!existsSync(folder)) await rename(draft, folder)
    } finally {
      await rm(draft, { recursive: true, force: true })
    }
  }
  return join(folder, 'root')
}
