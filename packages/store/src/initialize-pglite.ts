import { execFile } from 'node:child_process'
import { mkdtemp, readdir, rename, rm } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { promisify } from 'node:util'

const draftPrefix = 'initdb-'
/** PGlite takes a folder that has this file for a database. */
const versionFile = 'PG_VERSION'
const program = `
const [library, dataDir] = process.argv.slice(1)
require(library).PGlite.create(dataDir).then((database) => database.close())`

/**
 * Creates the database in an empty folder, which the caller has locked. A child process does it, because initdb takes
 * hundreds of megabytes that a process never returns. If the child fails, the folder stays empty: PGlite then runs initdb
 * itself, and reports the cause. Returns whether it has created the database.
 */
export async function initializeInChild(dataDir: string): Promise<boolean> {
  const names = await readdir(dataDir)
  const drafts = names.filter((name) => name.startsWith(draftPrefix))
  for (const name of drafts) await removeDraft(join(dataDir, name))
  if (names.length > drafts.length) return false
  // The child outlives a parent that is killed, so it must not write where the next start opens the database.
  const draft = await mkdtemp(join(dataDir, draftPrefix))
  try {
    if (!(await runInitdb(draft))) return false
    const made = (await readdir(draft)).filter((name) => name !== versionFile)
    for (const name of [...made, versionFile]) await rename(join(draft, name), join(dataDir, name))
    return true
  } finally {
    await removeDraft(draft)
  }
}

/** The child of a killed process may still be writing. The next start then removes what is left. */
const removeDraft = (draft: string): Promise<void> =>
  rm(draft, { recursive: true, force: true }).catch(() => undefined)

async function runInitdb(dataDir: string): Promise<boolean> {
  const library = createRequire(import.meta.url).resolve('@electric-sql/pglite')
  // Code that runs once is not worth optimizing.
  const args = ['--liftoff-only', '--eval', program, library, dataDir]
  try {
    await promisify(execFile)(process.execPath, args, { env: {} })
    return true
  } catch {
    return false
  }
}
