import type { Compressors, FileMetaData } from 'hyparquet'
import { brotliDecompressSync, gunzipSync } from 'node:zlib'

type Decompress = NonNullable<Compressors['ZSTD']>

/** The Parquet reader has Snappy built in and Node.js has gzip and Brotli. The other codecs are loaded when needed. */
export async function loadCodecs({ row_groups: groups }: FileMetaData): Promise<Compressors> {
  const codecs: Compressors = {
    GZIP: (input, size) => gunzipSync(input, { maxOutputLength: size }),
    BROTLI: (input, size) => brotliDecompressSync(input, { maxOutputLength: size }),
  }
  if (
    groups.some(({ columns }) =>
      columns.some(({ meta_data }) => /^(?:ZSTD|LZ4)/.test(meta_data?.codec ?? '')),
    )
  ) {
    const { compressors } = await import('hyparquet-compressors')
    const { ZSTD, LZ4, LZ4_RAW } = compressors
    Object.assign(codecs, { ZSTD, LZ4, LZ4_RAW })
  }
  // A page of missing values has no bytes, which is not a valid stream for most codecs.
  const orEmpty =
    (decompress: Decompress): Decompress =>
    (input, size) =>
      size === 0 ? new Uint8Array(0) : decompress(input, size)
  return Object.fromEntries(Object.entries(codecs).map(([name, codec]) => [name, orEmpty(codec)]))
}
