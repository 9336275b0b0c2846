import { expect, test } from 'vitest'
import { renderTable, replaceTable, summarizeTable, type Row } from '../bench/src/headline/table.ts'

const rate = { workload: 'Calls/s', peer: 'Celery', better: 'higher' } as const
const time = { workload: 'Seconds', peer: 'a script', better: 'lower' } as const
const render = (row: Row) => renderTable([row]).split('\n').at(-1)

test('an even number of rounds gives the mean of the middle two, not the better one', () => {
  expect(render({ ...rate, ours: [30_000, 9_000], theirs: [2_000, 1_000] })).toBe(
    '| Calls/s | 19,500 | Celery | 1,500 | 13.00 | 9.00–15.00 | **Celeriac** (2 of 2) |',
  )
})

test.each([
  [time, [12, 9, 30], '| 12.0 | a script | 10.0 | 1.20 | 0.90–3.00 | peer (2 of 3) |'],
  [time, [5, 6, 7], '| 6.00 | a script | 10.0 | 0.60 | 0.50–0.70 | **Celeriac** (3 of 3) |'],
  [rate, [5, 6, 7], '| 6.00 | Celery | 10.0 | 0.60 | 0.50–0.70 | peer (3 of 3) |'],
  [rate, [9, 10.01, 11], '| 10.0 | Celery | 10.0 | 1.00 | 0.90–1.10 | tie (3 rounds) |'],
])('the winner follows the direction of the figure: %o, %j', (kind, ours, cells) => {
  expect(render({ ...kind, ours, theirs: [10, 10, 10] })).toContain(cells)
})

test('a median that half of the rounds contradict is a tie', () => {
  expect(render({ ...time, ours: [8, 12, 21], theirs: [9, 10, 22] })).toContain(
    '| 1.20 | 0.89–1.20 | tie (3 rounds) |',
  )
})

test('the summary words each result so that its factor is above 1', () => {
  const table = renderTable([
    { ...rate, workload: 'Single-row predictions/s', ours: [4_000], theirs: [2_000] },
    { ...time, workload: 'Upload 5 million rows and train, s', ours: [25], theirs: [10] },
    { ...time, workload: 'Memory to train on 5 million rows, MiB', ours: [700], theirs: [1_540] },
    { ...time, workload: 'A Python operator in a chain, ms', ours: [5], theirs: [5] },
    { ...time, ours: [1], theirs: [2] },
  ])
  const results = summarizeTable(table)
    .split('\n')
    .slice(2)
    .map((line) => line.split('|')[3].trim())
  expect(results).toEqual(['2.0× faster', '2.5× slower', '2.2× smaller', 'a tie'])
})

test('the ratio is the quotient of the printed figures, and lies within its spread', () => {
  expect(render({ ...time, ours: [9.004], theirs: [1.004] })).toContain('| 1.00 | 9.00 | 8.97–9.00 |')
})

test('only the text between the markers is replaced', () => {
  const page = (text: string) => `before\n<!-- headline -->\n\n${text}\n\n<!-- /headline -->\nafter`
  expect(replaceTable(page('old'), 'new')).toBe(page('new'))
  expect(() => replaceTable('no markers', 'new')).toThrow('<!-- headline -->')
})
