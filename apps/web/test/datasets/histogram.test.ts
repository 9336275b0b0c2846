import fc from 'fast-check'
import { expect, it } from 'vitest'
import { histogramOf } from '../../src/datasets/histogram.ts'

it('counts every value once, in bins that follow each other', () => {
  const values = fc.array(fc.double({ min: -1e6, max: 1e6, noNaN: true }), { minLength: 1 })
  fc.assert(
    fc.property(values, (given) => {
      const bins = histogramOf(given)
      expect(bins.reduce((sum, { count }) => sum + count, 0)).toBe(given.length)
      expect(bins[0]?.from).toBe(Math.min(...given) + 0)
      expect(bins.at(-1)?.to).toBe(Math.max(...given))
      expect(
        bins.every(({ to }, index) => bins[index + 1] === undefined || bins[index + 1]?.from === to),
      ).toBe(true)
    }),
  )
})

it('has one bin for equal values, and none for none', () => {
  expect(histogramOf([3, 3])).toEqual([{ from: 3, to: 3, count: 2 }])
  expect(histogramOf([])).toEqual([])
})

it.each([
  [0, Number.MIN_VALUE],
  [-Number.MAX_VALUE, Number.MAX_VALUE],
])('has one bin from %d to %d, which cannot be divided', (from, to) => {
  expect(histogramOf([from, to])).toEqual([{ from, to, count: 2 }])
})
