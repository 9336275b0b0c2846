/**
 * A random id in the artifact root shows whether two machines see the same storage. The path alone does not: containers
 * with separate volumes have the same path.
 */
import { v7 } from 'uuid'
import { link, mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pathOf } from './artifact-layout.ts'

/** The remote control command by which a scheduler names its store. Its arguments are `root` and `id`. */
export const artifactStoreCommand = 'artifact_store'

const fileName = '.store-id'

/** Returns null if the store has no id. Rejects if the id cannot be read. */
export async function readStoreId(root: string): Promise<string | null> {
  try {
    return await readFile(join(pathOf(root), fileName), 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  }
}

/** Returns the id of the store, after creating it if necessary. When several schedulers race, the first one wins. */
export async function ensureStoreId(root: string): Promise<string> {
  const existing = await readStoreId(root)
  if (existing !== null) return existing
  const id = v7()
  const path = join(pathOf(root), fileName)
  const draft = `${path}.${id}`
  await mkdir(pathOf(root), { recursive: true })
  try {
    await writeFile(draft, id)
    await link(draft, path).catch(async (error: NodeJS.ErrnoException) => {
      // Not every file system has hard links.
      if (error.code !== 'EEXIST') await rename(draft, path)
    })
  } finally {
    await rm(draft, { force: true })
  }
  return (await readStoreId(root)) ?? id
}
