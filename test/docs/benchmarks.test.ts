import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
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

test('the README and the benchmarks show the same headline table', () => {
  expect(readHeadline('README.md')).toContain('| Ratio |')
  expect(readHeadline('README.md')).toBe(readHeadline('docs/benchmarks.md'))
})

test("the README's figures are those of the benchmarks", () => {
  const repeated = readComparisons('README.md')
  expect(repeated).not.toEqual([])
  for (const row of repeated) expect(comparisons).toContainEqual(row)
})
