import {
  checkArtifactStore,
  ensureStoreId,
  fileUrlOf,
  holdsStore,
  isObjectStore,
  openFolder,
  pathOf,
  readStoreId,
} from '@celeriac/artifacts'
import { realpath } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { CliFault, usageFault } from '../cli-fault.ts'
import { unlessGone } from './file-tree.ts'
import type { StoreCopy } from './manifest.ts'
import { StoreMirror } from './store-mirror.ts'

interface StoreCopyOptions {
  readonly checksum: boolean
  readonly onStep: (step: string) => void
  readonly onFile: (bytes: number) => void
}

/** Copies what the target lacks. The roots have no slash at the end. */
export async function copyStore(
  from: string,
  to: string,
  { checksum, onStep, onFile }: StoreCopyOptions,
): Promise<StoreCopy> {
  const [source, target] = [await resolveLinks(from), await resolveLinks(to)]
  if (source.startsWith(target) || target.startsWith(source))
    throw usageFault(`${from} and ${to} are the same store, or one is inside the other`)
  await checkArtifactStore(from, { source: 'FROM', isReadOnly: true })
  await requireStore(
    from,
    'next: pass the CELERIAC_ARTIFACT_URL of the services, or `artifacts` in their data directory',
  )
  await checkArtifactStore(to, { source: 'TO' })
  // The id comes first: it tells a copy that is resumed from the store of another installation.
  const id = await ensureStoreId(from)
  const isUnclaimed = (await readStoreId(to)) === null
  if ((isUnclaimed && (await holdsFiles(to))) || (await ensureStoreId(to, id)) !== id)
    throw new CliFault('conflict', `${to} belongs to another installation`, {
      hint: 'next: choose a new folder or prefix',
    })
  onStep(`copying ${from} to ${to}`)
  const [copied, unchanged] = [
    { files: 0, bytes: 0 },
    { files: 0, bytes: 0 },
  ]
  const count = (size: typeof copied, bytes: number): void => {
    size.files += 1
    size.bytes += bytes
  }
  await new StoreMirror(from, to, {
    checksum,
    onFile: (bytes) => {
      count(copied, bytes)
      onFile(bytes)
    },
    onUnchanged: (bytes) => count(unchanged, bytes),
  }).run()
  return { from, to, copied, unchanged }
}

/** A mistyped prefix of a bucket looks like an empty store. */
export async function requireStore(root: string, hint: string): Promise<void> {
  if (!(await holdsStore(root)))
    throw new CliFault('notFound', `there is no artifact store at ${root}`, { hint })
}

/** Stores of version 0.2 have no id. */
async function holdsFiles(root: string): Promise<boolean> {
  for (const folder of ['runs', 'datasets'] as const)
    for await (const _ of openFolder({ root }, folder).listObjects('')) return true
  return false
}

/** A form of the root in which nested stores have a common prefix. The folder need not exist. */
async function resolveLinks(root: string): Promise<string> {
  const resolve = async (path: string): Promise<string> =>
    (await unlessGone(realpath(path))) ?? join(await resolve(dirname(path)), basename(path))
  const url = isObjectStore(root) ? root : fileUrlOf(await resolve(pathOf(root)))
  return decodeURIComponent(`${url}/`).replaceAll(/\/+/g, '/')
}
