import { rename, rm, stat, writeFile } from 'node:fs/promises'

/** The file is there when it is whole. Gives its size in bytes. */
export async function writeWhole(file: string, chunks: AsyncIterable<Uint8Array>): Promise<number> {
  const partial = `${file}.partial`
  try {
    await writeFile(partial, chunks)
    await rename(partial, file)
    return (await stat(file)).size
  } catch (error) {
    await rm(partial, { force: true })
    throw error
  }
}

/** A name that somebody has given, as the name of a file in this folder and nowhere else. */
export const asFileName = (name: string): string =>
  name.replaceAll(/[^\p{L}\p{N}._-]/gu, '_').replace(/^\.+/, '_')
