/**
 * Text from outside as bytes: UTF-8, what a byte-order mark or the sender names, and UTF-16 and UTF-32 without a mark,
 * which the zeros of the first character give away (YAML 1.2.2, section 5.2). Everything else is refused with the name of
 * the encoding that it probably is: to guess would give names and parameters that nobody wrote.
 */
export type DecodedText =
  | { readonly text: string }
  | {
      /** Says what the bytes probably are, and what to do. */
      readonly problem: string
      /** As `TextDecoder` and `iconv` know it; null when nothing is known. */
      readonly encoding: string | null
    }

/** @param charset the name that the sender gives it, as in `text/yaml; charset=gb18030` */
export function decodeText(bytes: Uint8Array, charset: string | null = null): DecodedText {
  const marked = encodingOfBeginning(bytes)
  if (marked?.startsWith('utf-32') === true) return decodeUtf32(bytes, marked === 'utf-32be')
  const name = marked ?? (isAnyUtf16(charset) ? 'utf-16le' : (charset ?? 'utf-8'))
  let decoder: InstanceType<typeof TextDecoder>
  try {
    decoder = new TextDecoder(name, { fatal: true })
  } catch {
    return {
      problem: `the charset ${name.slice(0, 40)} is not known; save the text as UTF-8`,
      encoding: null,
    }
  }
  try {
    return { text: decoder.decode(bytes) }
  } catch {
    return charset === null && marked === null
      ? refusedAs(likelyEncoding(bytes))
      : brokenText(decoder.encoding)
  }
}

const isAnyUtf16 = (charset: string | null): boolean => charset !== null && /^utf-?16$/i.test(charset)

const brokenText = (encoding: string): DecodedText => ({
  problem: `the text is not ${encoding.toUpperCase()}, although it declares that encoding; save it as UTF-8`,
  encoding: null,
})

const refusedAs = (encoding: string): DecodedText => ({
  problem: `the text is not UTF-8 but probably ${encoding.toUpperCase()}; save it as UTF-8, or convert it: iconv -f ${encoding.toUpperCase()} -t UTF-8`,
  encoding,
})

/** What a byte-order mark says, or the zeros around a first character of ASCII. */
function encodingOfBeginning([a = 1, b = 1, c = 1, d = 1]: Uint8Array): string | null {
  if (a === 0 && b === 0 && ((c === 0xfe && d === 0xff) || (c === 0 && d !== 0))) return 'utf-32be'
  if (c === 0 && d === 0 && ((a === 0xff && b === 0xfe) || (a !== 0 && b === 0))) return 'utf-32le'
  if ((a === 0xfe && b === 0xff) || (a === 0 && b !== 0)) return 'utf-16be'
  if ((a === 0xff && b === 0xfe) || (a !== 0 && b === 0)) return 'utf-16le'
  return a === 0xef && b === 0xbb && c === 0xbf ? 'utf-8' : null
}

/** TextDecoder has no UTF-32. */
function decodeUtf32(bytes: Uint8Array, isBigEndian: boolean): DecodedText {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const parts: string[] = []
  for (let at = 0; at < bytes.length; at += 4) {
    const code = at + 4 > bytes.length ? Infinity : view.getUint32(at, !isBigEndian)
    if (code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) return brokenText('utf-32')
    if (at > 0 || code !== 0xfeff) parts.push(String.fromCodePoint(code))
  }
  return { text: parts.join('') }
}

type Range = readonly [first: number, last: number]

/**
 * Encodings of two bytes a character, by the first bytes of the characters that everyday texts are made of. The narrower
 * comes first: all of everyday Korean lies within the range of everyday Chinese.
 */
const doubleByte: readonly { readonly encoding: string; readonly first: Range; readonly second: Range }[] = [
  { encoding: 'shift_jis', first: [0x82, 0x97], second: [0x40, 0xfc] },
  { encoding: 'euc-kr', first: [0xb0, 0xc8], second: [0xa1, 0xfe] },
  { encoding: 'gb18030', first: [0xb0, 0xd7], second: [0xa1, 0xfe] },
  { encoding: 'big5', first: [0xa4, 0xc6], second: [0x40, 0xfe] },
]

const sampleBytes = 65_536

/** The encoding that bytes which are not UTF-8 probably have. */
function likelyEncoding(bytes: Uint8Array): string {
  const sample = bytes.subarray(0, sampleBytes)
  const pairs = highPairs(sample)
  const isWithin = (byte: number, [first, last]: Range): boolean => byte >= first && byte <= last
  const known = doubleByte.find(({ first, second }) => {
    const everyday = pairs.filter(([a, b]) => isWithin(a, first) && isWithin(b, second))
    return everyday.length >= pairs.length * 0.8
  })
  if (known !== undefined) return known.encoding
  const isCyrillic = /[\u0410-\u044f]{3}/u.test(new TextDecoder('windows-1251').decode(sample))
  return isCyrillic ? 'windows-1251' : 'windows-1252'
}

/** Each byte above ASCII with the one after it: a character, if characters have two bytes. */
function highPairs(bytes: Uint8Array): readonly (readonly [number, number])[] {
  const pairs: (readonly [number, number])[] = []
  for (let at = 0; at < bytes.length; at += 1) {
    const byte = bytes[at] ?? 0
    if (byte < 0x80) continue
    pairs.push([byte, bytes[at + 1] ?? 0])
    at += 1
  }
  return pairs
}
