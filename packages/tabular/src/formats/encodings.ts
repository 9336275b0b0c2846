import type { ReadingDoubt } from '@celeriac/core'
import { isAscii, isUtf8 } from 'node:buffer'
import { datasetMalformed, fileDoubt } from '../problems/line-problem.ts'

/** Names that Python and Windows use, and the Encoding Standard does not. */
const aliases = new Map(
  Object.entries({
    'latin-1': 'latin1',
    'utf-8-sig': 'utf-8',
    'utf-16-le': 'utf-16le',
    'utf-16-be': 'utf-16be',
    'mac-roman': 'macintosh',
    macroman: 'macintosh',
    cp932: 'shift_jis',
    cp936: 'gbk',
    cp949: 'euc-kr',
    cp950: 'big5',
  }),
)

/** The standard's name for an encoding; null for one that it does not have. */
export function encodingNamed(label: string): string | null {
  try {
    return new TextDecoder(aliases.get(label.toLowerCase().replaceAll('_', '-')) ?? label).encoding
  } catch {
    return null
  }
}

/** A byte order mark is surer than what the sender says. */
export function encodingOf(head: Buffer, label = 'utf-8'): string {
  const start = head.toString('hex', 0, 3)
  if (start.startsWith('fffe')) return 'utf-16le'
  if (start.startsWith('feff')) return 'utf-16be'
  return start === 'efbbbf' ? 'utf-8' : (encodingNamed(label) ?? 'utf-8')
}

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
