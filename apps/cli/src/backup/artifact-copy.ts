import { commitMarker, incomingPrefix, parseAttemptEntry } from '@celeriac/artifacts'
import { mkdtemp, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { copyTree, unlessGone } from './file-tree.ts'

/**
 * Copies the artifact store as it is when this call begins. Attempts that commit later are left out. Otherwise the copy
 * could hold an operator's outputs without the inputs they were made from, and a restored run would compute the inputs
 * anew and keep the outputs.
 */
export async function copyArtifacts(
  source: string,
  target: string,
  onFile: (bytes: number) => void,
): Promise<void> {
  const beganAt = await timeOfStorage(source)
  const takes = async (path: string): Promise<boolean> => {
    const [, name = ''] = /^runs\/[^/]+\/[^/]+\/([^/]+)$/.exec(path) ?? []
    const kind = parseAttemptEntry(name)?.kind
    if (kind === 'staging' || path === 'lost+found' || path.startsWith(`datasets/${incomingPrefix}`))
      return false
    if (kind !== 'outputs') return true
    const marker = await unlessGone(stat(join(source, path, commitMarker)))
    return marker === null || marker.mtimeMs <= beganAt
  }
  await copyTree(source, target, { takes, onFile })
}

/** A file server stamps files by its own clock, which may differ from ours. */
async function timeOfStorage(folder: string): Promise<number> {
  const probe = await mkdtemp(join(folder, '.backup-'))
  const { mtimeMs } = await stat(probe)
  await rm(probe, { recursive: true })
  return mtimeMs
}
