import { decodeText } from '@celeriac/dag'
import { expect, test } from 'vitest'

/** UTF-16 or UTF-32 with units of so many bytes. */
function wide(text: string, size: 2 | 4, isBigEndian: boolean): Uint8Array {
  const units = size === 2 ? Array.from({ length: text.length }, (_, at) => text.charCodeAt(at)) : []
  if (size === 4) for (const character of text) units.push(character.codePointAt(0) ?? 0)
  const view = new DataView(new ArrayBuffer(units.length * size))
  for (const [at, unit] of units.entries()) {
    if (size === 2) view.setUint16(at * 2, unit, !isBigEndian)
    else view.setUint32(at * 4, unit, !isBigEndian)
  }
  return new Uint8Array(view.buffer)
}

const text = 'name: 银行 𝒳\n'

test.each([
  ['UTF-8', new TextEncoder().encode(text)],
  ['UTF-8 with a mark', new TextEncoder().encode(`\uFEFF${text}`)],
  ['UTF-16LE', wide(text, 2, false)],
  ['UTF-16BE', wide(text, 2, true)],
  ['UTF-16LE with a mark', wide(`\uFEFF${text}`, 2, false)],
  ['UTF-16BE with a mark', wide(`\uFEFF${text}`, 2, true)],
  ['UTF-32LE', wide(text, 4, false)],
  ['UTF-32BE with a mark', wide(`\uFEFF${text}`, 4, true)],
])('%s is read', (_name, bytes) => {
  expect(decodeText(bytes)).toEqual({ text })
})

test('what the sender says of the text counts, a mark in it more', () => {
  // "银行" in GB18030.
  const bytes = Uint8Array.of(0xd2, 0xf8, 0xd0, 0xd0)
  expect(decodeText(bytes, 'GB2312')).toEqual({ text: '银行' })
  expect(decodeText(wide('\uFEFFa', 2, true), 'utf-8')).toEqual({ text: 'a' })
  expect(decodeText(wide('银', 2, false), 'UTF-16')).toEqual({ text: '银' })
  expect(decodeText(bytes, 'klingon')).toMatchObject({ problem: expect.stringContaining('klingon') })
  expect(decodeText(bytes, 'utf-8')).toMatchObject({ problem: expect.stringContaining('not UTF-8') })
})

test.each([
  ['gb18030', '名称: ', [0xc3, 0xfb, 0xb3, 0xc6, 0x3a, 0x20, 0xd2, 0xf8, 0xd0, 0xd0]],
  ['big5', '銀行', [0xbb, 0xc8, 0xa6, 0xe6]],
  ['shift_jis', 'テスト', [0x83, 0x65, 0x83, 0x58, 0x83, 0x67]],
  ['euc-kr', '은행', [0xc0, 0xba, 0xc7, 0xe0]],
  ['windows-1251', 'банк', [0xe1, 0xe0, 0xed, 0xea]],
  ['windows-1252', 'café', [0x63, 0x61, 0x66, 0xe9]],
  ['windows-1252', 'Größe', [0x47, 0x72, 0xf6, 0xdf, 0x65]],
])('%s is named: %s', (encoding, _text, bytes) => {
  const decoded = decodeText(Uint8Array.from([...new TextEncoder().encode('name: '), ...bytes, 0x0a]))
  expect(decoded).toMatchObject({ encoding })
  expect(decoded).toHaveProperty('problem', expect.stringContaining(encoding.toUpperCase()))
})
