import { AppError } from '@celeriac/core'
import type { TarPackController } from 'modern-tar'

export interface TarEntry {
  /** Path inside of the archive, with `/`. Any text: what 100 bytes of ASCII cannot hold goes into a header of its own. */
  readonly path: string
  readonly size: number
  /** Exactly `size` bytes. */
  readonly content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>
}

/**
 * A tar archive of files (POSIX.1-2001, "pax": https://pubs.opengroup.org/onlinepubs/9699919799/utilities/pax.html).
 * The owner is nobody, the time 1970: the same files make the same archive.
 *
 * @throws AppError INTERNAL_ERROR when an entry is not as long as it says; the archive is useless then
 */
export async function* tarArchive(
  entries: AsyncIterable<TarEntry> | Iterable<TarEntry>,
): AsyncGenerator<Uint8Array> {
  const { createTarPacker } = await import('modern-tar')
  const { readable, controller } = createTarPacker()
  const packing = packEntries(entries, controller).catch((error: unknown) => controller.error(error))
  try {
    yield* readable
  } finally {
    // If the reader leaves early, the next write fails and closes the file that is being packed.
    await packing
  }
}

async function packEntries(
  entries: AsyncIterable<TarEntry> | Iterable<TarEntry>,
  archive: TarPackController,
): Promise<void> {
  for await (const { path, size, content } of entries) {
    // Only a pax header declares its encoding. Readers decode a plain header in their own locale.
    const pax: Record<string, string> = /^[\x20-\x7e]{1,100}$/.test(path) ? {} : { path }
    const body = archive.add({ name: path, size, mtime: new Date(0), pax }).getWriter()
    let sent = 0
    for await (const chunk of content) {
      sent += chunk.length
      if (sent > size) break
      await body.write(chunk)
    }
    if (sent !== size)
      throw new AppError('INTERNAL_ERROR', 'a file has changed while it was packed', {
        details: { path, size },
      })
    await body.close()
  }
  archive.finalize()
}
