import type { ArtifactStore } from '@celeriac/artifacts'
import { messageOf } from '@celeriac/core'
import { createHash } from 'node:crypto'
import { CliFault, toFault } from '../cli-fault.ts'

export interface StorePair {
  readonly from: ArtifactStore
  readonly to: ArtifactStore
}

/** Streams an object and reads it back. Returns its size, or null if it was deleted from the source meanwhile. */
export async function copyObject(
  { from, to }: StorePair,
  key: string,
  bytes: number,
): Promise<number | null> {
  const hash = createHash('sha256')
  const read = { bytes: 0, isGone: false }
  async function* content(): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of from.stream(key)) {
        hash.update(chunk)
        read.bytes += chunk.length
        yield chunk
      }
    } catch (error) {
      read.isGone = isMissing(error)
      throw error
    }
  }
  try {
    await to.upload(key, content(), bytes)
  } catch (error) {
    if (read.isGone) return null
    throw error
  }
  if ((await hashObject(to, key)) === hash.digest('hex')) return read.bytes
  // The next pass would trust an object of the right size.
  await to.deleteObjects([key])
  throw new CliFault('unavailable', 'the target returned other content than was written')
}

export async function hasSameContent({ from, to }: StorePair, key: string): Promise<boolean> {
  const [original, copy] = await Promise.all([hashObject(from, key), hashObject(to, key)])
  return original === copy
}

export function toCopyFault(path: string, cause: unknown): CliFault {
  const { reason } = toFault(cause)
  return new CliFault(
    reason === 'internal' ? 'runFailed' : reason,
    `cannot copy ${path}: ${messageOf(cause)}`,
    {
      hint: 'next: fix the cause, and run the command again',
      cause,
    },
  )
}

async function hashObject(store: ArtifactStore, key: string): Promise<string | null> {
  const hash = createHash('sha256')
  try {
    for await (const chunk of store.stream(key)) hash.update(chunk)
  } catch (error) {
    if (isMissing(error)) return null
    throw error
  }
  return hash.digest('hex')
}

const isMissing = (error: unknown): boolean =>
  ['TASK_ARTIFACT_NOT_FOUND', 'ENOENT'].includes((error as { code?: string }).code ?? '')
