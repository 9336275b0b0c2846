import { lockDataDir, migrationStatus } from '@celeriac/store'
import { execFile } from 'node:child_process'
import { rename, rm } from 'node:fs/promises'
import { promisify } from 'node:util'
import { CliFault } from '../cli-fault.ts'
import { processEnv } from '../config.ts'
import { copyTree, isEmpty } from './file-tree.ts'

/** A database of either kind, as backup and restore need it. */
export interface DatabaseCopy {
  readonly kind: 'postgresql' | 'embedded'
  holdsData(): Promise<boolean>
  dump(to: string): Promise<void>
  /** Loads all of the dump or nothing of it. */
  load(from: string): Promise<void>
}

export const postgresCopy = (url: string): DatabaseCopy => ({
  kind: 'postgresql',
  holdsData: async () => (await migrationStatus({ url })).applied.length > 0,
  dump: (to) => runClient('pg_dump', url, ['--format=custom', `--file=${to}`]),
  load: (from) => runClient('pg_restore', url, ['--single-transaction', '--no-owner', '--no-acl', from]),
})

export const embeddedCopy = (folder: string): DatabaseCopy => ({
  kind: 'embedded',
  holdsData: async () => !(await isEmpty(folder)),
  dump: (to) => whileLocked(folder, () => copyTree(folder, to)),
  load: (from) =>
    whileLocked(folder, async () => {
      const draft = `${folder}.restoring`
      await rm(draft, { recursive: true, force: true })
      await copyTree(from, draft)
      await rename(draft, folder)
    }),
})

async function whileLocked(folder: string, work: () => Promise<void>): Promise<void> {
  const lock = await lockDataDir(folder).catch((cause: { readonly code?: string }) => {
    if (cause.code !== 'STORE_UNAVAILABLE') throw cause
    throw new CliFault('conflict', 'the embedded database is in use, and only one process can open it', {
      hint: 'next: stop `celeriac standalone`, and try again',
    })
  })
  try {
    await work()
  } finally {
    await lock.release()
  }
}

/** The password goes by the environment, because every user of a machine can read the arguments of a process. */
export function libpqAddress(databaseUrl: string): { readonly url: string; readonly password: string } {
  const url = new URL(databaseUrl)
  const query = url.searchParams
  const password = query.get('password') ?? decodeURIComponent(url.password)
  url.password = ''
  // libpq refuses the words that only the driver for Node.js knows.
  if (query.get('sslmode') === 'no-verify') query.set('sslmode', 'require')
  for (const name of ['password', 'uselibpqcompat']) query.delete(name)
  // libpq does not read a plus as a blank.
  url.search = url.search.replaceAll('+', '%20')
  return { url: url.href, password }
}

async function runClient(program: string, databaseUrl: string, args: readonly string[]): Promise<void> {
  const { url, password } = libpqAddress(databaseUrl)
  const env = { ...processEnv(), ...(password === '' ? {} : { PGPASSWORD: password }) }
  try {
    await promisify(execFile)(program, ['--no-password', `--dbname=${url}`, ...args], { env })
  } catch (error) {
    const { code, stderr } = error as { readonly code?: unknown; readonly stderr?: string }
    if (code !== 'ENOENT') throw new CliFault('unavailable', stderr?.trim() || `${program} failed`)
    throw new CliFault('unavailable', `${program} is not installed`, {
      hint: "next: install PostgreSQL's client, at least as new as the server (apt install postgresql-client)",
    })
  }
}
