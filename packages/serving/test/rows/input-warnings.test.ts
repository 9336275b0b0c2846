import type { SignatureColumn } from '@celeriac/contracts'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { ScoreWatch } from '../../src/drift/score-watch.ts'
import { modelDriftView } from '../../src/drift/views.ts'
import { encodeWarnings } from '../../src/gateway/warnings.ts'
import { findWarnings } from '../../src/rows/input-warnings.ts'
import { aModelVersion } from '../gateway/fake-predictions.ts'

const text: SignatureColumn = { name: 'x', type: 'string', nullable: true }

test.each([
  [null, '', undefined],
  [null, 'Z', undefined],
  [null, '-00:30', 'time_zone'],
  ['UTC', '+02:00', undefined],
  ['Asia/Tokyo', '', 'time_zone'],
  [undefined, '+02:00', undefined],
])(
  'after training in the zone %s, the offset "%s" gives %s, unless a zone is declared',
  (zone, offset, code) => {
    const input: SignatureColumn = { ...text, type: 'datetime', observed: { zone } }
    const rows = [[`2025-03-04T09:00${offset}`]]
    expect(findWarnings({ inputs: [input] }, rows)?.[0]?.code).toBe(code)
    expect(findWarnings({ inputs: [{ ...input, zone: 'UTC' }] }, rows)).toBeUndefined()
  },
)

const cases = JSON.parse(
  readFileSync(new URL('../../../../test/data/input-warnings.json', import.meta.url), 'utf8'),
)

test.each(cases.numbers)('only far numbers get a warning: $name', ({ histogram, usual, far }) => {
  const signature = { inputs: [{ ...text, type: 'number' }], histograms: [{ shares: [1, 0], ...histogram }] }
  const found = [...usual, ...far].filter(
    (each) => findWarnings(signature, [[each]])?.[0]?.code === 'out_of_range',
  )
  expect(found).toEqual(far)
})

test.each(cases.texts)('$values are categories: $are_categories', ({ values, are_categories: expected }) => {
  const histograms = [{ name: 'x', rows: 1_000, shares: [1, 0], categories: [], rare: values }]
  expect(findWarnings({ inputs: [text], histograms }, [['new']]) !== undefined).toBe(expected)
})

test('an empty row warns even if training had gaps everywhere, and the header stays small', () => {
  const inputs = Array.from({ length: 30 }, (_, n) => ({ ...text, name: `\ud800\r\n${'列'.repeat(40)}${n}` }))
  const warnings = findWarnings({ inputs }, [inputs.map(() => null)]) ?? []
  expect(warnings).toHaveLength(20)
  expect(encodeWarnings(warnings)).toMatch(/^[\w%;=, ]{1,2100}$/)
})

test('new free text is neither an unknown category nor stable, and the predicted labels show the change', () => {
  const rare = Array.from({ length: 40 }, (_, n) => `where is my parcel ${n}`)
  const histogram = { name: 'x', rows: 200, shares: [1, 0], categories: [], rare }
  const rows = Array.from({ length: 200 }, () => ['wo ist mein Paket'])
  expect(findWarnings({ inputs: [text], histograms: [histogram] }, rows)).toBeUndefined()
  expect(findWarnings({ inputs: [text], histograms: [{ ...histogram, encoded: true }] }, rows)).toHaveLength(
    1,
  )

  const reference = {
    score: 'predict_label',
    labels: ['7', '3'],
    edges: [0, 1, 2, 3],
    shares: [0.5, 0.5, 0],
    rows: 200,
  }
  const model = aModelVersion({ deployment: { score_histogram: reference } })
  const watch = new ScoreWatch({ now: () => 0 })
  watch.observe(
    model,
    rows.map((_, n) => ({ predict_result: n === 0 ? 9 : 3 })),
    [histogram],
    { rows },
  )
  expect(modelDriftView(model, watch.of(model, [histogram]), 0)).toMatchObject({
    verdict: 'shifted',
    bins: [
      { label: '7', count: 0 },
      { label: '3', count: 199 },
      { label: null, count: 1 },
    ],
    inputs_verdict: 'unknown',
    inputs: [{ free_text: true, unknown: null, categories: undefined }],
  })
})
