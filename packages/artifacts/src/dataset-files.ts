import type { LooseFile } from '@celeriac/core'
import { open, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { incomingPrefix, type ArtifactLayout } from './artifact-layout.ts'
import { guard } from './artifact-store.ts'
import { GrowingHash } from './growing-hash.ts'
import { openFolder } from './references.ts'

/** A large file is flushed while it arrives, so that `commit` waits only for its end. */
const flushBytes = 32 * 1_048_576

/** What was written so far, to be read again. */
export interface WrittenFile {
  readonly bytes: number
  /** Fewer bytes than `length` at the end of what was written. */
  read(offset: number, length: number): Promise<Buffer>
}

/** A file on its way in: written to a private directory, visible under its final name only when complete. */
export interface IncomingFile extends WrittenFile {
  /** Where the file lies until it is committed. */
  readonly path: string
  write(chunk: Buffer): Promise<void>
  /** The SHA-256 of the file. Nothing may be written afterwards. */
  digest(): Promise<string>
  /** Makes the file durable and gives it its final place, after `note` has told retention of that place. */
  commit(
    format: 'csv' | 'parquet',
    note: (file: LooseFile) => Promise<void>,
  ): Promise<{ readonly uri: string; readonly sha256: string }>
  /** Removes what was written. Idempotent; does nothing after `commit`. */
  discard(): Promise<void>
}

/**
 * Data sets lie under the hash of their content, `<artifact_root>/datasets/<sha256>/data.<format>`. So a file never
 * changes once it has a name: runs that are pinned to it stay reproducible when the data set's id gets another file,
 * and the same upload twice is one file. The id is given by the database afterwards.
 */
export async function receiveFile(artifacts: ArtifactLayout, id: string): Promise<IncomingFile> {
  const draft = await guard(() => openFolder(artifacts, 'datasets').draft(`${incomingPrefix}${id}`))
  const staged = join(draft.path, 'data')
  const file = await guard(() => open(staged, 'wx+'))
  const hash = new GrowingHash(staged)
  let digesting: Promise<string> | undefined
  const digest = (): Promise<string> => (digesting ??= guard(() => hash.digest()))
  let bytes = 0
  let flushAtBytes = flushBytes
  /** A failure is kept for `commit`, because Linux reports it to only one `datasync`. */
  let flushing = Promise.resolve()
  const startFlush = (): void => {
    flushAtBytes = Infinity
    const startedAtBytes = bytes
    flushing = file.datasync().then(() => void (flushAtBytes = startedAtBytes + flushBytes))
    flushing.catch(() => undefined)
  }
  return {
    path: staged,
    get bytes() {
      return bytes
    },
    async write(chunk) {
      bytes += chunk.length
      await guard(() => file.writeFile(chunk))
      hash.add(chunk)
      if (bytes >= flushAtBytes) startFlush()
    },
    read: (offset, length) =>
      guard(async () => {
        const buffer = Buffer.alloc(length)
        const { bytesRead } = await file.read(buffer, 0, length, offset)
        return buffer.subarray(0, bytesRead)
      }),
    digest,
    async commit(format, note) {
      const sha256 = await digest()
      const name = `data.${format}`
      const uri = `${artifacts.root}/datasets/${sha256}/${name}`
      await note({ kind: 'dataset', key: uri })
      await guard(async () => {
        await flushing
        await file.datasync()
        await file.close()
        await rename(staged, join(draft.path, name))
        // If the folder is there already, it has the same bytes, from this upload's twin or an earlier one.
        await draft.publish(sha256)
      })
      return { uri, sha256 }
    },
    async discard() {
      await hash.close()
      await file.close().catch(() => undefined)
      await draft.discard()
    },
  }
}
