import { Counter, Registry } from 'prom-client'
import { expect, test } from 'vitest'
import { SeriesCounter } from '../src/series-counter.ts'

function create(Kind: typeof SeriesCounter | typeof Counter<string>) {
  const registry = new Registry()
  const options = { name: 'calls_total', help: 'Calls.', labelNames: ['task', 'queue'] }
  const counter: Counter = new Kind({ ...options, registers: [registry] })
  return { registry, counter }
}

async function expositions(Kind: Parameters<typeof create>[0]) {
  const { registry, counter } = create(Kind)
  const children = ['a', 'b', 'a'].map((task) => counter.labels({ queue: 'q', task }))
  const texts = [await registry.metrics()]
  for (const change of [
    () => counter.inc({ task: 'b', queue: 'q' }, 3),
    () => counter.labels('c', 'q').inc(),
    () => counter.remove({ task: 'b', queue: 'q' }),
    () => counter.reset(),
  ]) {
    change()
    for (const value of [undefined, 0, 0.5, 2]) for (const child of children) child.inc(value)
    texts.push(await registry.metrics())
  }
  return texts
}

test('children expose what those of prom-client do, also after their series was replaced', async () => {
  expect(await expositions(SeriesCounter)).toEqual(await expositions(Counter))
})

test('a negative or infinite step is refused', () => {
  const child = create(SeriesCounter).counter.labels({ task: 'a', queue: 'q' })
  child.inc()
  expect(() => child.inc(-1)).toThrow('not possible to decrease')
  expect(() => child.inc(Infinity)).toThrow('not a valid number')
})
