import { FakeClock } from '@celeriac/testkit'
import { readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Decoder, decoders } from '../../src/decoding/decoder.ts'
import { uploaded } from '../uploaded.ts'

const pathOf = (name: string) => join(import.meta.dirname, '../parquet/files', `${name}.parquet`)
const page = (name: string, offset = 0) => ({ files: [pathOf(name)], total: null, offset, limit: 5 })
const limits = { timeoutMs: 300_000, memoryMib: 200, maxQueued: 2 }

async function previewOf(name: string) {
  const { format, columns, rows, doubts } = await uploaded(await readFile(pathOf(name)))
  const preview = await decoders.views.run('makePreview', pathOf(name), { format, columns } as never)
  return { ...preview, total: rows, doubts, nulls: columns.map(({ nulls }) => nulls) }
}

test.each(['gzip', 'brotli', 'zstd', 'lz4'])(
  '%s gives the same rows and profile as snappy',
  async (codec) => {
    const preview = await previewOf(codec)
    expect(preview).toEqual(await previewOf('snappy'))
    expect([preview.rows[1], preview.rows[39], preview.columns[0]!.distinct]).toEqual([
      ['c1', null],
      ['c39', '4'],
      40,
    ])
  },
)

test('flat columns are usable beside nested ones, which a doubt names', async () => {
  expect(await previewOf('nested')).toMatchObject({
    columns: [{ name: 'a' }, { name: '0' }],
    nulls: [0, 1],
    rows: [['1', null]],
    doubts: [{ code: 'nested_columns', value: '"list", "struct"' }],
  })
  expect((await decoders.views.run('readRows', page('nested'))).rows).toEqual([
    [1, [1, 2], { x: 1, y: 2 }, null],
  ])
})

test.each(['one-page-v1', 'one-page-v2'])(
  'the first of 30 million rows in %s need little memory',
  async (name) => {
    expect((await stat(pathOf(name))).size).toBeLessThan(2_000)
    const { rows, total } = await new Decoder(limits).run('readRows', page(name, 1))
    expect([rows.flat(), total]).toEqual([[5, 6, null, 7, 7], 30_000_000])
  },
)

test('decimals are exact, times of day and durations are readable, and an infinite time is marked', async () => {
  const [first, second] = [`1${'0'.repeat(29)}1`, `-1${'0'.repeat(29)}2`]
  expect((await decoders.views.run('readRows', page('ledger'))).rows).toEqual([
    [first, 19.99, '09:30:00', '0:05:00', '0:00:01.5', 'out of range', 'out of range'],
    [second, -0.05, '00:00:01.25', '-25:00:01', null, '1970-01-01', '1970-01-01T00:00:00Z'],
  ])
  expect((await previewOf('ledger')).rows[0]).toEqual([
    first,
    '19.99',
    '09:30:00',
    '0:05:00',
    '0:00:01.5',
    'out of range',
    'out of range',
  ])
})

test('long cells are cut', async () => {
  const { rows, columns } = await previewOf('long-cell')
  expect(rows).toEqual([[`${'é'.repeat(1_000)}…`], ['short']])
  expect(columns[0]!.top[0]!.value).toHaveLength(1_001)
})

test('a file that needs too much memory is refused, and the next one is read', async () => {
  const decoder = new Decoder(limits)
  const [large, small] = [
    decoder.run('readRows', page('long-cell')),
    decoder.run('readRows', page('required')),
  ]
  await expect(decoder.run('readRows', page('required'))).rejects.toMatchObject({ code: 'LIMIT_DOCUMENTS' })
  await expect(large).rejects.toMatchObject({
    code: 'VALIDATION_DECODING_LIMIT',
    details: { limit: '200 MiB of memory' },
  })
  expect((await small).rows).toEqual([[1], [2]])
})

test('a file that takes too long is refused', async () => {
  const clock = new FakeClock()
  const reading = new Decoder(limits, clock).run('readRows', page('long-cell'))
  const refused = expect(reading).rejects.toMatchObject({ details: { limit: '300 seconds' } })
  await Promise.resolve()
  clock.advance(limits.timeoutMs)
  await refused
})
