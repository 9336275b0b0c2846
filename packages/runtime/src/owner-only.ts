import type { Dirent } from 'node:fs'
import { chmod, lstat, mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { hasFileModes } from './system.ts'

/** What group and others may do. */
const othersBits = 0o077

/** Makes a folder, and those above it that are missing, which nobody but its owner can enter. */
export const makeOwnDirectory = (path: string): Promise<string | undefined> =>
  mkdir(path, { recursive: true, mode: 0o700 })

export interface CloseOptions {
  /**
   * True: a folder that is closed already is taken for done, with all below it. A folder is closed after what it holds,
   * so a pass that was broken off goes on where it ended, and one over a tree that is done costs one look.
   */
  readonly skipsClosed?: boolean
  readonly signal?: AbortSignal
}

/**
 * Takes from everybody but the owner what they may do with a file, or with a folder and all below it. Symbolic links are
 * not followed. Returns the paths, ten at most, that the system did not let it change: those of another owner.
 */
export async function closeToOthers(path: string, options: CloseOptions = {}): Promise<readonly string[]> {
  const refused: string[] = []
  if (hasFileModes) await closeEntry(path, options, refused)
  return refused.slice(0, 10)
}

const isBrokenOff = ({ signal }: CloseOptions): boolean => signal?.aborted === true

async function closeEntry(path: string, options: CloseOptions, refused: string[]): Promise<void> {
  if (isBrokenOff(options)) return
  const stats = await unlessGone(lstat(path))
  if (stats === null || stats.isSymbolicLink()) return
  const isOpen = (stats.mode & othersBits) !== 0
  if (stats.isDirectory() && (isOpen || options.skipsClosed !== true))
    await closeAllIn(path, options, refused)
  if (!isOpen || isBrokenOff(options)) return
  try {
    await unlessGone(chmod(path, stats.mode & 0o7777 & ~othersBits))
  } catch {
    refused.push(path)
  }
}

/** So many at a time keep the threads of the file system busy, whatever the size of the folder. */
const atOnce = 16

async function closeAllIn(directory: string, options: CloseOptions, refused: string[]): Promise<void> {
  const entries: readonly Dirent[] =
    (await unlessGone(readdir(directory, { withFileTypes: true }).catch(ofAnother))) ?? []
  const names = entries
    .filter((entry) => !entry.isSymbolicLink())
    .map(({ name }) => name)
    [Symbol.iterator]()
  const work = async (): Promise<void> => {
    for (const name of names) await closeEntry(join(directory, name), options, refused)
  }
  await Promise.all(Array.from({ length: Math.min(atOnce, entries.length) }, work))
}

/** What this user cannot read is closed to it; the folder itself is reported by its mode. */
function ofAnother(error: NodeJS.ErrnoException): readonly Dirent[] {
  if (error.code === 'EACCES') return []
  throw error
}

/** Files come and go while their folder is read. */
async function unlessGone<T>(action: Promise<T>): Promise<T | null> {
  try {
    return await action
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  }
}
