import { access, mkdir, readFile, rename, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { z } from 'zod'
import type { Installation } from './place.ts'

const stampSchema = z.looseObject({
  hashes: z.record(z.string(), z.string()),
  /** `system`: an interpreter that has the packages by itself, because none could be fetched. */
  source: z.enum(['venv', 'system']),
  python: z.string().min(1),
  /** The sources that the environment imports by itself; null: it is shared, and each start names them. */
  sources: z.string().nullable(),
  asked_for: z.string().nullish(),
  versions: z.looseObject({ python: z.string(), pytest: z.string().nullish() }),
})

/**
 * What says that an environment is finished, and what is in it. It is removed before the environment is touched and written
 * last, by a rename: who finds one that fits needs no lock.
 */
export type Stamp = z.infer<typeof stampSchema>

const stampFile = (directory: string): string => path.join(directory, '.celeriac-stamp.json')

/** Null when there is none, or none of ours. */
export async function readStamp(directory: string): Promise<Stamp | null> {
  try {
    return stampSchema.parse(JSON.parse(await readFile(stampFile(directory), 'utf8')))
  } catch {
    return null
  }
}

/** The stamp of an environment that this installation can use as it is, else null. */
export async function finishedEnvironment(
  directory: string,
  installation: Installation,
  wish: { readonly asked: string | null; readonly forTests: boolean; readonly hasExtras: boolean },
): Promise<Stamp | null> {
  const stamp = await readStamp(directory)
  if (stamp === null || (wish.hasExtras && stamp.source === 'system')) return null
  const isCurrent = Object.entries(installation.hashes).every(([file, hash]) => stamp.hashes[file] === hash)
  const isMoved = stamp.sources !== null && stamp.sources !== installation.sources
  const isAsked = wish.asked === null || stamp.asked_for === wish.asked
  if (!isCurrent || isMoved || !isAsked || (wish.forTests && !stamp.versions.pytest)) return null
  return access(stamp.python).then(
    () => stamp,
    () => null,
  )
}

export async function writeStamp(directory: string, stamp: Stamp): Promise<Stamp> {
  await mkdir(directory, { recursive: true })
  const draft = `${stampFile(directory)}.${process.pid}`
  await writeFile(draft, `${JSON.stringify(stamp, null, 2)}\n`)
  await rename(draft, stampFile(directory))
  return stamp
}

export const stampPath = stampFile
