import { builtinAlgorithmsDir, findHomeFolder } from '@celeriac/runtime'
import { createHash } from 'node:crypto'
import { constants } from 'node:fs'
import { access, mkdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import type { Extra } from './extras.ts'

/** What an installation brings along for its Python environment. */
export interface Installation {
  readonly root: string
  /** Directory of the Python package `celeriac`. */
  readonly sources: string
  /** Files of pinned versions, and the SHA-256 of each by its name. */
  readonly requirements: readonly string[]
  readonly hashes: Readonly<Record<string, string>>
}

export async function readInstallation(extras: readonly (Extra | 'test')[] = []): Promise<Installation> {
  const sources = path.resolve(builtinAlgorithmsDir(), '../..')
  const operators = path.dirname(sources)
  const names = ['requirements.lock', ...extras.map((extra) => `requirements-${extra}.lock`)]
  const requirements = names.map((name) => path.join(operators, name))
  const hashes = Object.fromEntries(
    await Promise.all(
      requirements.map(async (file) => [path.basename(file), sha256(await readFile(file))] as const),
    ),
  )
  return { root: path.resolve(operators, '../..'), sources, requirements, hashes }
}

const sha256 = (content: Buffer): string => createHash('sha256').update(content).digest('hex')

/**
 * Where the environment of an installation may be, the preferred place first. Of a checkout it is `.venv` at its root. npm
 * throws away the directory of a package with each upgrade, and each project has one: those share what is in the user's cache,
 * by the versions that are in it. Each is the other's second choice, for who cannot write to the first.
 */
export function environmentDirectories(
  { root, hashes }: Installation,
  env: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  const cache = env['XDG_CACHE_HOME']
  // The specification has relative paths ignored.
  const caches = cache !== undefined && path.isAbsolute(cache) ? cache : path.join(findHomeFolder(), '.cache')
  const versions = (hashes['requirements.lock'] ?? '').slice(0, 12)
  const shared = path.join(caches, 'celeriac', `python-${versions}`)
  const own = path.join(root, '.venv')
  const isPackage =
    path.basename(path.dirname(root)) === 'node_modules' || root.endsWith('_celeriac_celery_platform')
  return isPackage ? [shared, own] : [own, shared]
}

/** The first of these whose parent directory can be written to; it is made where it is missing. Null: none. */
export async function firstWritable(directories: readonly string[]): Promise<string | null> {
  for (const directory of directories) {
    const parent = path.dirname(directory)
    try {
      await mkdir(parent, { recursive: true })
      await access(parent, constants.W_OK)
      return directory
    } catch {
      // The next may do.
    }
  }
  return null
}

/** A path as people write it who are in `cwd`. */
export function shownPath(directory: string, cwd = process.cwd(), home = findHomeFolder()): string {
  const isIn = (parent: string): boolean => directory.startsWith(`${parent}${path.sep}`)
  if (isIn(cwd)) return path.relative(cwd, directory)
  return isIn(home) ? path.join('~', path.relative(home, directory)) : directory
}
