import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { summarizeTable } from '../bench/src/headline/table.ts'
import { root } from './repository.ts'

/** The table rows that have a ratio. A row without a figure of Celeriac's compares the one above with another peer. */
function readComparisons(page: string) {
  const text = readFileSync(join(root, page), 'utf8').replaceAll(/(?<=\d),/g, '')
  let ours = 0
  return [...text.matchAll(/^\|[^|]+\| +([\d.]*) \| ([^|]+?) +\| +([\d.]+) \| +([\d.]+) \|/gm)].map(
    ([, figure, peer, theirs, ratio]) => {
      if (figure !== '') ours = Number(figure)
      return { ours, peer, theirs: Number(theirs), ratio }
    },
  )
}

const comparisons = readComparisons('docs/benchmarks.md')

test('every ratio is the quotient of the two figures beside it', () => {
  expect(comparisons.length).toBeGreaterThan(30)
  expect(comparisons.filter(({ ours, theirs, ratio }) => (ours / theirs).toFixed(2) !== ratio)).toEqual([])
})

const readHeadline = (page: string) =>
  /<!-- headline -->.*<!-- \/headline -->/s.exec(readFileSync(join(root, page), 'utf8'))?.[0]

test("the README's six figures are those of the benchmarks", () => {
  const readRows = (table: string) => table.replaceAll(/ +/g, ' ').match(/^\| \w.*/gm)
  const shown = readRows(readHeadline('README.md'))
  expect(shown).toEqual(readRows(summarizeTable(readHeadline('docs/benchmarks.md'))))
  expect(shown).toHaveLength(7)
})
