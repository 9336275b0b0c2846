/**
 * Several Parquet files as one. Their row groups are sent as they are, followed by a footer that lists all of them at their
 * new places: no row is decoded, and the length is known before the first byte is sent.
 */
import type { ArtifactFile } from '@celeriac/artifacts'
import { decoders } from '../decoding/decoder.ts'
import { magic } from './plan-join.ts'
import type { TablePart } from './table-parts.ts'

/** Rejects when a part is no Parquet file, or when the parts have different columns. */
export async function joinParquet(parts: readonly TablePart[]): Promise<ArtifactFile> {
  const [first, ...rest] = parts
  if (first === undefined) throw new Error('the table has no files')
  if (rest.length === 0) return first
  const others = await Promise.all(rest.map((part) => part.source()))
  const { bytes, ends, tail } = await decoders.views.run('planJoin', await first.source(), others)

  async function* content(): AsyncGenerator<Uint8Array> {
    yield magic
    for (const [index, part] of parts.entries()) {
      const end = ends[index] ?? null
      if (end !== null) yield* rangeOf(part.content, magic.length, end)
    }
    yield tail
  }
  return { bytes, content: content() }
}

/** Reads on to the end, where `content` throws if the file has changed. */
async function* rangeOf(
  content: ArtifactFile['content'],
  start: number,
  end: number,
): AsyncGenerator<Uint8Array> {
  let at = 0
  for await (const chunk of content) {
    const wanted = chunk.subarray(Math.max(0, start - at), Math.max(0, end - at))
    at += chunk.length
    if (wanted.length > 0) yield wanted
  }
}
