/** Reads a folder's state from git. Everything here also works without git. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { realpathSync } from 'node:fs'
import { hostname } from 'node:os'
import { basename, dirname, resolve } from 'node:path'

const git = (folder: string, ...args: string[]): Promise<string | null> =>
  new Promise((answer) => {
    const options = { cwd: folder, maxBuffer: 64 * 1_048_576 }
    execFile(
      'git',
      ['--no-optional-locks', '-c', 'core.fsmonitor=false', ...args],
      options,
      (error, output) => answer(error === null ? output.replace(/\n$/, '') : null),
    )
  })

/** The commit, with `-dirty` if `path` differs from it or is ignored. */
export async function readCommit(folder: string, path = '.'): Promise<string | undefined> {
  const [commit, changes, ignored] = await Promise.all([
    git(folder, 'rev-parse', '--verify', 'HEAD'),
    git(folder, 'status', '--porcelain', '--', path),
    git(folder, 'check-ignore', '--quiet', path),
  ])
  return commit === null ? undefined : `${commit}${changes === '' && ignored === null ? '' : '-dirty'}`
}

/** The folder's path in its repository, such as `dags/`. */
export const readPrefix = (folder: string): Promise<string | null> =>
  git(folder, 'rev-parse', '--show-prefix')

/** Where a single file comes from, without any path of this machine. */
export async function describeSource(reference: string): Promise<{ file?: string; commit?: string }> {
  if (reference === '-') return {}
  const [folder, name] = [dirname(reference), basename(reference).replace(/(?<=\.py):[\w-]+$/, '')]
  const prefix = await readPrefix(folder)
  const commit = prefix === null ? undefined : await readCommit(folder, name)
  return { file: `${prefix ?? ''}${name}`, ...(commit !== undefined && { commit }) }
}

/** The ignored files and folders. A folder that is ignored itself, such as one of generated DAGs, has none. */
export async function listIgnored(folder: string): Promise<ReadonlySet<string>> {
  if ((await git(folder, 'check-ignore', '--quiet', '.')) !== null) return new Set()
  const listed = await git(
    folder,
    'ls-files',
    '-z',
    '--others',
    '--ignored',
    '--exclude-standard',
    '--directory',
  )
  return new Set(
    (listed ?? '')
      .split('\0')
      .filter(Boolean)
      .map((path) => resolve(folder, path)),
  )
}

/** Names a folder that has no project file: by its remote and its path there, or else by its place on this machine. */
export async function identifyFolder(folder: string): Promise<string> {
  const [remote, prefix] = await Promise.all([git(folder, 'remote', 'get-url', 'origin'), readPrefix(folder)])
  if (remote !== null && prefix !== null) {
    // CI clones with a token in the URL, and people clone the same repository over SSH.
    const repository = remote
      .replace(/^([\w+]+:\/\/)?.*@/, '$1')
      .replace(
        /^[\w+]+:\/\/([^/:]*)(?::\d+)?|^([^/:]+):\/?/,
        (_, host?: string, sshHost?: string) => host ?? `${sshHost}/`,
      )
      .replace(/(?:\.git)?\/*(?:\?.*)?$/, '')
    return `${repository.toLowerCase()}#${prefix.replace(/\/$/, '') || '.'}`
  }
  const place = realpathSync(folder)
  return `${basename(place)}-${createHash('sha256').update(`${hostname()}:${place}`).digest('hex').slice(0, 12)}`
}
