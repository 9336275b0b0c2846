import { once } from 'node:events'
import { lstat, mkdtemp, readdir, readFile, rm, unlink, utimes, writeFile } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { isOwnFile, readBootId } from './system.ts'

const folderName = /^celeriac-[A-Za-z0-9]{6}$/
const socketFile = 'owner.sock'
const bootFile = 'owner.boot'
const touchEveryMs = 3_600_000
const abandonedAfterMs = 24 * touchEveryMs

export interface ScratchFolder {
  readonly path: string
  remove(): Promise<void>
}

/**
 * Makes a temporary folder that only this user can enter, and removes those that killed processes have left.
 *
 * The owner listens on a socket in its folder, so `root` must be short enough for one. The kernel accepts connections
 * as long as the owner lives, even frozen or in another container, where a process id would say nothing. The socket of
 * another machine or boot cannot be asked. So an owner also touches a file every hour, and there it counts as gone after
 * a day without.
 */
export async function createScratchFolder(root: string): Promise<ScratchFolder> {
  const boot = await readBootId()
  await removeAbandoned(root, boot)
  const path = await mkdtemp(join(root, 'celeriac-'))
  const server = createServer((connection) => connection.destroy()).unref()
  await once(server.listen(join(path, socketFile)), 'listening')
  // A connection that cannot be accepted has had its answer from the kernel already.
  server.on('error', () => {})
  // Others judge only folders that have this file, so it comes after the socket.
  const file = join(path, bootFile)
  await writeFile(file, boot, { mode: 0o600 })
  const touch = (): void => void utimes(file, new Date(), new Date()).catch(() => {})
  const touching = setInterval(touch, touchEveryMs).unref()
  return {
    path,
    remove: async () => {
      clearInterval(touching)
      await removeFolder(path).finally(() => server.close())
    },
  }
}

async function removeAbandoned(root: string, boot: string): Promise<void> {
  for (const name of await readdir(root).catch(() => [])) {
    if (!folderName.test(name)) continue
    const path = join(root, name)
    try {
      if (await isAbandoned(path, boot)) await removeFolder(path)
    } catch {
      // It names no owner and so is not ours to remove, or another process is removing it at this moment.
    }
  }
}

/**
 * Unlinks the sockets first, so that `rm` never examines one. After that, Node.js 20 would stop resolving symbolic links
 * for a moment, and an import through one would fail.
 */
async function removeFolder(path: string): Promise<void> {
  for (const entry of await readdir(path, { withFileTypes: true }).catch(() => []))
    if (entry.isSocket()) await unlink(join(path, entry.name)).catch(() => {})
  await rm(path, { recursive: true, force: true })
}

async function isAbandoned(path: string, boot: string): Promise<boolean> {
  const folder = await lstat(path)
  if (!folder.isDirectory() || !isOwnFile(folder)) return false
  const file = join(path, bootFile)
  const isOfThisBoot = (await readFile(file, 'utf8')) === boot
  const isStale = Date.now() - (await lstat(file)).mtimeMs > abandonedAfterMs
  const refusal = await refusalOf(join(path, socketFile))
  // A cleaner of the temporary directory may have taken the socket of an owner that lives.
  if (refusal === 'ENOENT') return isStale
  return refusal === 'ECONNREFUSED' && (isOfThisBoot || isStale)
}

/** Resolves with the code of the error, or with undefined if somebody listens. */
async function refusalOf(socketPath: string): Promise<string | undefined> {
  const socket = connect(socketPath)
  try {
    await once(socket, 'connect')
    return undefined
  } catch (error) {
    return (error as NodeJS.ErrnoException).code
  } finally {
    socket.destroy()
  }
}
