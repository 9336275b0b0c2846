import type { ReadingDoubt } from '@celeriac/core'
import { isAscii, isUtf8 } from 'node:buffer'
import { datasetMalformed, fileDoubt } from '../problems/line-problem.ts'

/** Any bytes are valid in most old encodings, but hardly any of their texts is valid UTF-8 by chance. */
export function encodingDoubts(head: Buffer, encoding: string): ReadingDoubt[] {
  const lines = head.subarray(0, head.lastIndexOf(0x0a) + 1)
  if (encoding === 'utf-8' || isAscii(lines) || !isUtf8(lines)) return []
  return [
    fileDoubt('encoding', encoding, `the file was read as ${encoding}, but looks like UTF-8`, {
      encoding: 'utf-8',
    }),
  ]
}

/** Decodes line by line, because a decoder does not say where it failed. Throws VALIDATION_DATASET_MALFORMED. */
export async function* asUtf8(chunks: AsyncIterable<Buffer>, encoding: string): AsyncGenerator<Buffer> {
  const decoder = new TextDecoder(encoding, { fatal: true })
  let line = 1
  const decode = (bytes?: Buffer): string => {
    try {
      const text = decoder.decode(bytes, { stream: bytes !== undefined })
      if (text.includes('\n')) line++
      return text
    } catch {
      throw datasetMalformed([
        {
          line,
          message: `the file is not ${encoding} text`,
          fix: 'give another encoding, or save it as UTF-8',
        },
      ])
    }
  }
  for await (const chunk of chunks) {
    let text = ''
    for (let from = 0; from < chunk.length;) {
      const to = chunk.indexOf(0x0a, from) + 1 || chunk.length
      text += decode(chunk.subarray(from, to))
      from = to
    }
    yield Buffer.from(text)
  }
  yield Buffer.from(decode())
}
