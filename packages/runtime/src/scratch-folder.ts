import { lstat, mkdtemp, readdir, readFile, readlink, rm, utimes, writeFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { z } from 'zod'
import { readProcess } from './process-table.ts'

const folderName = /^celeriac-[A-Za-z0-9]{6}$/
const ownerFile = 'owner.json'
const touchEveryMs = 3_600_000
const abandonedAfterMs = 24 * touchEveryMs

/** A process id means something only within `pidSpace`: one boot of one machine, and one container. */
const ownerSchema = z.object({
  pidSpace: z.string(),
  pid: z.int().positive(),
  startTicks: z.number().nullable(),
})
type Owner = z.output<typeof ownerSchema>

export interface ScratchFolder {
  readonly path: string
  remove(): Promise<void>
}

/**
 * Makes a temporary folder that only this user can enter. A process that is killed cannot remove its folder, so each
 * folder names its owner, and whoever makes the next one removes those whose owner is gone. An owner in another
 * container cannot be looked up. It touches its file every hour instead, and counts as gone after a day without.
 */
export async function createScratchFolder(root: string): Promise<ScratchFolder> {
  const self = await describeSelf()
  await removeAbandoned(root, self.pidSpace)
  const path = await mkdtemp(join(root, 'celeriac-'))
  const file = join(path, ownerFile)
  await writeFile(file, JSON.stringify(self), { mode: 0o600 })
  const touch = (): void => void utimes(file, new Date(), new Date()).catch(() => {})
  const touching = setInterval(touch, touchEveryMs).unref()
  return {
    path,
    remove: async () => {
      clearInterval(touching)
      await rm(path, { recursive: true, force: true })
    },
  }
}

async function describeSelf(): Promise<Owner> {
  const [boot, namespace, entry] = await Promise.all([
    readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(() => hostname()),
    readlink('/proc/self/ns/pid').catch(() => ''),
    readProcess(process.pid),
  ])
  return { pidSpace: `${boot.trim()} ${namespace}`, pid: process.pid, startTicks: entry?.startTicks ?? null }
}

async function removeAbandoned(root: string, pidSpace: string): Promise<void> {
  for (const name of await readdir(root).catch(() => [])) {
    if (!folderName.test(name)) continue
    const path = join(root, name)
    try {
      if (await isAbandoned(path, pidSpace)) await rm(path, { recursive: true, force: true })
    } catch {
      // It names no owner and so is not ours to remove, or another process is removing it at this moment.
    }
  }
}

async function isAbandoned(path: string, pidSpace: string): Promise<boolean> {
  const folder = await lstat(path)
  if (!folder.isDirectory() || folder.uid !== process.getuid?.()) return false
  const file = join(path, ownerFile)
  const owner = ownerSchema.parse(JSON.parse(await readFile(file, 'utf8')))
  if (owner.pidSpace === pidSpace) return isGone(owner)
  return Date.now() - (await lstat(file)).mtimeMs > abandonedAfterMs
}

async function isGone({ pid, startTicks }: Owner): Promise<boolean> {
  const entry = await readProcess(pid)
  if (entry !== null && startTicks !== null) return entry.isZombie || entry.startTicks !== startTicks
  try {
    process.kill(pid, 0)
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH'
  }
}
