import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { inspectRows } from '../../src/rows/checked-rows.ts'
import { jsonLinesOf } from '../scoring/python.ts'

test('a single row, a request of many and batch predict each find exactly the faults that were put in', () => {
  const folder = mkdtempSync(join(tmpdir(), 'celeriac-findings-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const cases = jsonLinesOf('../rows/messy_batches.py', folder)
  expect(cases).toHaveLength(3)
  for (const { sidecar, rows, faults, warnings, ownRowMetrics } of cases) {
    const signature = { ...sidecar.signature, histograms: sidecar.input_histograms }
    const inspect = (given) => inspectRows(signature, given, null).warnings ?? []
    const alone = rows.flatMap((row, at) => inspect([row]).map(({ code, input }) => `${at} ${code} ${input}`))
    expect.soft(alone).toEqual(faults)
    const together = inspect(rows)
    const listed = together.flatMap((each) => each.rows.map((at) => `${at} ${each.code} ${each.input}`))
    expect.soft(new Set(listed)).toEqual(new Set(faults))
    const counted = warnings.flatMap(({ code, message }) =>
      Array.from(
        message.matchAll(/"(\w+)" in (\d+) of/g),
        ([, input, count]) => `${code.replace(/ies$/, 'y')} ${input} ${count}`,
      ),
    )
    expect
      .soft(new Set(counted))
      .toEqual(new Set(together.map((each) => `${each.code} ${each.input} ${each.rows.length}`)))
    // The encoders left out the rare cities, but those are not new.
    expect.soft(ownRowMetrics).not.toHaveProperty('unknown_categories')
  }
}, 120_000)
