import { expect, test } from 'vitest'
import { renderTable, replaceTable, type Row } from '../bench/src/headline/table.ts'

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

test('the ratio is the quotient of the printed figures, and lies within its spread', () => {
  expect(render({ ...time, ours: [9.004], theirs: [1.004] })).toContain('| 1.00 | 9.00 | 8.97–9.00 |')
})

test('only the text between the markers is replaced', () => {
  const page = (text: string) => `before\n<!-- headline -->\n\n${text}\n\n<!-- /headline -->\nafter`
  expect(replaceTable(page('old'), 'new')).toBe(page('new'))
  expect(() => replaceTable('no markers', 'new')).toThrow('<!-- headline -->')
})
