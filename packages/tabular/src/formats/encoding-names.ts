import { hexOf } from './signatures.ts'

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
export function encodingOf(head: Uint8Array, label = 'utf-8'): string {
  const start = hexOf(head.subarray(0, 3))
  if (start.startsWith('fffe')) return 'utf-16le'
  if (start.startsWith('feff')) return 'utf-16be'
  return start === 'efbbbf' ? 'utf-8' : (encodingNamed(label) ?? 'utf-8')
}
