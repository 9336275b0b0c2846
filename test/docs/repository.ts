import { readdirSync } from 'node:fs'
import { join, posix } from 'node:path'

export const root = join(import.meta.dirname, '..', '..')

const notOurs = new Set(['node_modules', 'dist', 'coverage', '__pycache__'])

function listFiles(directory: string): string[] {
  return readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = posix.join(directory, entry.name)
    if (!entry.isDirectory()) return [path]
    return entry.name.startsWith('.') || notOurs.has(entry.name) ? [] : listFiles(path)
  })
}

/** Every file of the repository, relative to its root. */
export const files = listFiles('.').toSorted()

/** The manual, without the part for contributors. */
export const userPages = files.filter((file) => /^docs\/(?!contributing\/).*\.md$/.test(file))
