/**
 * The data directory is its owner's alone: it holds the admin token, the embedded database with its password hashes, and
 * the data of users.
 *
 * What is made from here on is closed by the process's umask, which Python's processes inherit. What an earlier version
 * left open is closed at the start: first the folder itself, which keeps everybody out at once, then all that is in it.
 * Of a large artifact store that takes longer than a start should: it goes on beside the services.
 */
import { isBelow, fileUrlOf } from '@celeriac/artifacts'
import { closeToOthers, type Logger, type Service } from '@celeriac/runtime'
import { existsSync } from 'node:fs'
import { chmod, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { join, resolve, sep } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { isMainThread } from 'node:worker_threads'
import { noteServer } from '../client/admin-token-file.ts'
import { defaultDataDir, manualStartFile } from '../client/installation.ts'
import type { StandaloneConfig } from './standalone-config.ts'

export interface DataDirectoryConfig {
  readonly dataDir: string
  readonly artifactUrl: string | null
}

const folders = { database: 'pglite', artifacts: 'artifacts' } as const
/** Folders and files that make a folder a data directory. */
const marks: readonly string[] = [...Object.values(folders), 'token']
const files = ['token', 'token.server', 'login.json', 'pglite.lock'] as const

/** How long a start waits for the artifacts of an earlier version to be closed. */
const patienceMs = 2_000

/**
 * Files that this process and its children make are readable by their owner only. Where the artifacts lie on other
 * storage, its reader may be another account: there the umask that the service was started with counts.
 */
export function closeNewFiles({ dataDir, artifactUrl }: DataDirectoryConfig): void {
  const areArtifactsInside = artifactUrl === null || isBelow(fileUrlOf(dataDir), artifactUrl)
  // A thread cannot set it; the program is none.
  if (areArtifactsInside && isMainThread) process.umask(process.umask() | 0o077)
}

type Surroundings = Pick<StandaloneConfig, 'dataDir' | 'databaseUrl' | 'amqpUrl' | 'brokerUrl' | 'httpHost'>

/** A platform that listens beyond loopback may be in a container, where the lock of its database cannot be checked. */
export const isSelfContained = ({ databaseUrl, amqpUrl, brokerUrl, httpHost }: Surroundings): boolean =>
  (databaseUrl ?? amqpUrl ?? brokerUrl) === null && ['127.0.0.1', 'localhost', '::1'].includes(httpHost)

/** Records where commands find this scheduler, and whether they may start it themselves. */
export async function recordScheduler(
  config: Surroundings,
  url: string,
  hasTokenFile: boolean,
): Promise<void> {
  const { dataDir } = config
  // Such a scheduler may have no data directory.
  if (!hasTokenFile && config.databaseUrl !== null) return
  await hideFromGit(dataDir)
  const mark = manualStartFile(dataDir)
  await (isSelfContained(config) ? rm(mark, { force: true }) : writeFile(mark, '', { mode: 0o600 }))
  if (hasTokenFile || isSelfContained(config)) await noteServer(dataDir, { url })
}

const ownEntry = /^(artifacts|demo|login\.json|manual-start|redelivered|(link|pglite|token)(\..+)?)$/

/** Leaves a folder with other files alone, because git would silently ignore those too. */
async function hideFromGit(dataDir: string): Promise<void> {
  try {
    const isOwn =
      resolve(dataDir).split(sep).includes(defaultDataDir) ||
      (await readdir(dataDir)).every((name) => ownEntry.test(name))
    if (isOwn) await writeFile(join(dataDir, '.gitignore'), '*\n', { flag: 'wx', mode: 0o600 })
  } catch {
    // The file exists already, or the folder is missing or read-only.
  }
}

/** Closes the data directory at its start. First of the services, so that none writes into an open folder. */
export function dataDirectoryService(config: DataDirectoryConfig, logger: Logger): Service {
  const ending = new AbortController()
  let closing: Promise<void> = Promise.resolve()
  return {
    name: 'data-directory',
    start: async () => {
      const { dataDir } = config
      // Whoever needs it makes it, for its owner: a scheduler whose storage is elsewhere does not.
      if (!existsSync(dataDir)) return
      await hideFromGit(dataDir)
      const strangers = await foreignFolders(dataDir)
      const refused = await closeAtOnce(dataDir, strangers.length === 0)
      if (strangers.length > 0)
        logger.warn(
          { data_dir: dataDir, folders: strangers.slice(0, 10) },
          'the data directory contains other folders, so it stays accessible to other users: give Celeriac a directory of its own',
        )
      if (refused.length > 0)
        logger.warn(
          { paths: refused },
          'files in the data directory are accessible to other users, and only their owner can change that',
        )
      closing = closeToOthers(join(dataDir, folders.artifacts), {
        skipsClosed: true,
        signal: ending.signal,
      }).then(
        () => undefined,
        (err: unknown) =>
          logger.warn({ err }, 'artifacts of an earlier version could not all be closed to others'),
      )
      const patience = delay(patienceMs, undefined, { signal: ending.signal, ref: false })
      await Promise.race([closing, patience.catch(() => undefined)])
    },
    stop: async () => {
      ending.abort()
      await closing
    },
  }
}

/** The folder, its files, and the database; not the artifacts, which may be many. */
async function closeAtOnce(dataDir: string, isOwn: boolean): Promise<readonly string[]> {
  const refused: string[] = []
  if (isOwn) {
    const { mode } = await stat(dataDir)
    if ((mode & 0o077) !== 0) await chmod(dataDir, mode & 0o7700).catch(() => refused.push(dataDir))
  }
  const names = isOwn
    ? (await readdir(dataDir)).filter((name) => name !== folders.artifacts)
    : [...files, folders.database]
  // The database has over a thousand files, which nobody else can reach once its folder is closed.
  for (const name of names)
    refused.push(...(await closeToOthers(join(dataDir, name), { skipsClosed: name === folders.database })))
  return refused
}

/** Folders that are no part of a data directory: this one is then a place for other things, such as a home or /tmp. */
async function foreignFolders(dataDir: string): Promise<readonly string[]> {
  const found: string[] = []
  for (const entry of await readdir(dataDir, { withFileTypes: true })) {
    if (!entry.isDirectory() || marks.includes(entry.name)) continue
    // That of the demo lies in that of the platform.
    const inside = await readdir(join(dataDir, entry.name)).catch(() => [])
    if (!inside.some((name) => marks.includes(name))) found.push(entry.name)
  }
  return found
}
