import fc from 'fast-check'
import { expect, test } from 'vitest'
import { messageParts } from '../../src/gateway/message-parts.ts'

test('every row is in one part, in order, and every part fits', () => {
  const rows = fc.array(fc.string({ maxLength: 30 }), { minLength: 1, maxLength: 60 })
  fc.assert(
    fc.property(
      rows,
      fc.integer({ min: 1, max: 20 }),
      fc.integer({ min: 100, max: 300 }),
      (texts, most, bytes) => {
        const parts = messageParts(texts, { rows: most, bytes })
        expect(parts.flatMap((part) => part.texts)).toEqual(texts)
        for (const part of parts) {
          expect(texts.slice(part.first, part.first + part.texts.length)).toEqual(part.texts)
          expect(part.texts.length).toBeLessThanOrEqual(most)
          expect(part.bytes).toBeLessThanOrEqual(bytes)
          expect(part.bytes).toBe(Buffer.byteLength(part.texts.join(',')) + 1)
        }
      },
    ),
  )
})

test('a row that fits no message is refused', () => {
  expect(() => messageParts(['1'.repeat(10)], { rows: 1, bytes: 10 })).toThrow(
    'a row is larger than a message',
  )
})
