import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { beforeAll, expect, test, vi } from 'vitest'
import type { ColumnProfile } from '../../src/report/sidecar.ts'
import { ColumnsTable } from '../../src/run/output/columns-table.tsx'
import { loadTexts } from '../../src/text/texts.ts'

vi.hoisted(() => vi.stubGlobal('navigator', { language: 'en' }))
beforeAll(() => loadTexts('en'))

const column: ColumnProfile = { name: 'x', dtype: 'float64', distinct: 77, min: 1, max: 9, mean: 4 }
const draw = (shown: ColumnProfile): string =>
  renderToStaticMarkup(createElement(ColumnsTable, { columns: [shown], rows: 100 }))

test('only the figures that a column lists as approximate are marked', () => {
  expect(draw(column)).not.toContain('≈')
  const html = draw({ ...column, approximate: ['distinct'] })
  expect(html.match(/≈ \d+/g)).toEqual(['≈ 77'])
  expect(html).toContain('estimated from a sample')
})
