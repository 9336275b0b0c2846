import type { InputHistogram } from './input-histograms.ts'

/** The lowest and the highest number that get no warning. `drift/usual_range.py` has the same rule, with its reasons. */
export function findLimits({ range, cuts = [], rows }: InputHistogram): readonly [number, number] {
  if (range === undefined) {
    if (cuts.length < 5) return [-Infinity, Infinity]
    const [first = 0, second = 0, before = 0, last = 0] = [...cuts.slice(0, 2), ...cuts.slice(-2)]
    const steep = (8 * Math.max(second - first, last - before)) / (last - first)
    const wide = Math.max((last - first) * Math.max(32 / (cuts.length - 1), steep ** 4), Math.abs(first) / 2)
    return [first - wide, last + wide]
  }
  const { min, max, mean, std, grows } = range
  const reach = Math.max(max - mean, mean - min)
  const tail = (reach / std) ** 2 * (60 / rows) ** 0.7
  const margin = Math.max(reach * Math.max(grows ? 50 : 3 + 90 / rows, tail), Math.abs(mean) / 2)
  const floor = min >= 0 && !grows ? -Math.min(min, std) - (std * 100) / rows : -Infinity
  return [Math.max(min - margin, floor), max + margin]
}
