import { expect, it } from 'vitest'
import { checkSeed, range, seeds } from './check-seed.ts'
import { testKit } from './kit-subject.ts'
import { ReferenceModel } from './reference-model.ts'

it.each(seeds(range(1, 40)))('the test kit follows the reference model with seed %i', (seed) =>
  checkSeed(testKit, seed),
)

it.each([
  ['RabbitMQ', 'unstored', 0],
  ['RabbitMQ', 'stored', 1],
  ['RabbitMQ', 'not fetched', 1],
  ['Redis', 'unstored', 1],
])('on %s, a call that is %s at a stop and then overtaken gives %i faults', (broker, state, faults) => {
  const tasks = [{ name: 't', concurrency: { perKey: false, max: 1 } }]
  const model = new ReferenceModel({ broker, slots: 2, maxWorkers: 1, tasks }, { isPunctual: false })
  for (const now of [0, 1]) model.call({ task: 't', key: 'a', urgency: 0, retries: 0 }, now)
  if (state === 'stored') model.file(2)
  if (state !== 'not fetched') model.sendBack('c0')
  model.workers.add('w1')
  model.file(3)
  model.start({ id: 'c1', worker: 'w1', token: 'c1@w1', retries: 0, at: 4 })
  expect(model.faults).toEqual(Array(faults).fill(expect.stringContaining('c0 must start first')))
})
