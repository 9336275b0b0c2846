import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import { WorkerTotals } from '../src/pages/workers/worker-summary.tsx'
import { loadTexts } from '../src/text/texts.ts'

// Node.js 20 has no navigator, and the page reads it on import.
vi.hoisted(() => vi.stubGlobal('navigator', { platform: '', userAgent: '', language: 'en', languages: [] }))

test('workers that are paused or set aside are not counted as online', async () => {
  await loadTexts('en')
  const totals = { workers: 7, paused: 2, set_aside: 1, silent: 0, active: 0, concurrency: 7, processed: 0 }
  const summary = { ...totals, groups: [], group_count: 0 }
  const html = renderToStaticMarkup(createElement(WorkerTotals, { summary }))
  expect(html.replaceAll(/(<[^>]+>)+/g, ' ')).toContain('Online 4 Paused or set aside 3')
})
