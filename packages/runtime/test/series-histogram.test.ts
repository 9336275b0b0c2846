import { Histogram, Registry } from 'prom-client'
import { expect, test, vi } from 'vitest'
import { SeriesHistogram } from '../src/series-histogram.ts'

function create(Kind: typeof SeriesHistogram | typeof Histogram<string>) {
  const registry = new Registry()
  const options = {
    name: 'seconds',
    help: 'Time.',
    labelNames: ['task', 'queue'],
    buckets: [0.001, 0.5, 1, 10],
  }
  const histogram: Histogram = new Kind({ ...options, registers: [registry] })
  return { registry, histogram }
}

async function expositions(Kind: Parameters<typeof create>[0]) {
  const { registry, histogram } = create(Kind)
  const children = ['a', 'b', 'a'].map((task) => histogram.labels({ queue: 'q', task }))
  const observeAll = () => {
    for (const value of [-1, 0, 0.001, 0.002, 1, 10, 11])
      for (const [index, child] of children.entries()) child.observe(value * (index + 1))
  }
  const texts = [await registry.metrics()]
  for (const change of [
    () => histogram.observe({ task: 'b', queue: 'q' }, 0.3),
    () => histogram.labels('c', 'q').observe(2),
    () => histogram.zero({ task: 'a', queue: 'q' }),
    () => histogram.remove({ task: 'b', queue: 'q' }),
    () => histogram.reset(),
  ]) {
    change()
    observeAll()
    texts.push(await registry.metrics())
  }
  return texts
}

test('children expose what those of prom-client do, also after their series was replaced', async () => {
  expect(await expositions(SeriesHistogram)).toEqual(await expositions(Histogram))
})

test('a child reads its labels only until it has found its series', () => {
  const task = vi.fn(() => 'a')
  const labels = Object.defineProperty({ queue: 'q' }, 'task', { get: task, enumerable: true })
  const child = create(SeriesHistogram).histogram.labels(labels)
  child.observe(1)
  task.mockClear()
  child.observe(1)
  expect(task).not.toHaveBeenCalled()
})

test('a value that is no number is refused', () => {
  const child = create(SeriesHistogram).histogram.labels({ task: 'a', queue: 'q' })
  child.observe(1)
  expect(() => child.observe(NaN)).toThrow('not a valid number')
})
