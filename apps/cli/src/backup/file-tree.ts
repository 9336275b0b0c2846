/** Folders are read and copied here while other processes add files to them and remove files from them. */
import { isTemporaryFile } from '@celeriac/artifacts'
import { constants, type Stats } from 'node:fs'
import { copyFile, link, mkdir, readdir, stat, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'

export interface TreeSize {
  readonly files: number
  readonly bytes: number
  /** As `bytes`, but hard links to one file count once. */
  readonly stored_bytes: number
}

export interface CopyOptions {
  /** Decides by its path below the source whether a folder is entered. */
  readonly takes?: (path: string) => boolean | Promise<boolean>
  readonly onFile?: (bytes: number) => void
}

interface Entry {
  readonly path: string
  readonly stats: Stats
}

/** Artifacts are mostly small files, and network storage answers slowly, so several are copied at once. */
const concurrency = 8
/** `utimes` takes a floating-point number, which cannot hold the nanoseconds of the original. */
const roundingMs = 2

/** Copies the files that the target lacks or has in an older or shorter form. It skips temporary files, and removes none. */
export async function copyTree(source: string, target: string, options: CopyOptions = {}): Promise<void> {
  async function* files(): AsyncGenerator<Entry> {
    for await (const entry of walk(source, '', options.takes))
      if (!entry.stats.isFile()) await mkdir(join(target, entry.path), { recursive: true })
      else if (!isTemporaryFile(entry.path)) yield entry
  }
  const copy = async ({ path, stats }: Entry, twin?: Promise<string>): Promise<string> => {
    const [to, linked] = [join(target, path), await twin]
    const there = await unlessGone(stat(to))
    if (there !== null && there.size >= stats.size && there.mtimeMs + roundingMs >= stats.mtimeMs) return to
    if (linked !== undefined && (await tryLink(linked, to))) return to
    if ((await unlessGone(copyFile(join(source, path), to, constants.COPYFILE_FICLONE))) === null) return to
    await utimes(to, stats.atime, stats.mtime)
    options.onFile?.(stats.size)
    return to
  }
  // Each hit of the cache is a hard link. As files of their own they might not fit on the disk that they came from.
  const twins = new Map<string, Promise<string>>()
  const copyOnce = async (entry: Entry): Promise<void> => {
    const identity = entry.stats.nlink > 1 ? await unlessGone(identityOf(join(source, entry.path))) : null
    const copying = copy(entry, identity === null ? undefined : twins.get(identity))
    if (identity !== null) twins.set(identity, copying)
    await copying
  }
  await Readable.from(files()).forEach(copyOnce, { concurrency })
}

/** The number of an inode may need 64 bits, and is given to another file once its own is removed. */
async function identityOf(file: string): Promise<string> {
  const { dev, ino, size, mtimeNs } = await stat(file, { bigint: true })
  return [dev, ino, size, mtimeNs].join()
}

/** Not every file system has hard links, and each limits their number. */
const tryLink = (existing: string, to: string): Promise<boolean> =>
  link(existing, to).then(
    () => true,
    () => false,
  )

export async function sizeOfTrees(roots: readonly string[]): Promise<TreeSize> {
  const size = { files: 0, bytes: 0, stored_bytes: 0 }
  const seen = new Set<string>()
  for (const root of roots)
    for await (const { path, stats } of walk(root, ''))
      if (stats.isFile()) {
        size.files += 1
        size.bytes += stats.size
        const identity = stats.nlink > 1 ? await identityOf(join(root, path)) : null
        if (identity === null || !seen.has(identity)) size.stored_bytes += stats.size
        if (identity !== null) seen.add(identity)
      }
  return size
}

export const isEmpty = async (folder: string): Promise<boolean> =>
  ((await unlessGone(readdir(folder))) ?? []).length === 0

/** Gives null where the file does not exist, or no longer. */
export async function unlessGone<T>(work: Promise<T>): Promise<T | null> {
  try {
    return await work
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  }
}

/** Links are followed, because a part of the artifact store may have been moved to another disk. */
export async function* walk(root: string, path: string, takes?: CopyOptions['takes']): AsyncGenerator<Entry> {
  const stats = await unlessGone(stat(join(root, path)))
  if (stats?.isFile() === true) yield { path, stats }
  if (stats?.isDirectory() !== true || (await takes?.(path)) === false) return
  yield { path, stats }
  for (const name of (await unlessGone(readdir(join(root, path)))) ?? [])
    yield* walk(root, join(path, name), takes)
}
