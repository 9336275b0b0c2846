import { expect, onTestFinished, test } from 'vitest'
import { departures, Takeovers } from './takeovers.ts'

test('after every kind of takeover, each run has ended right and each operator has taken effect once', async () => {
  const takeovers = await Takeovers.start()
  onTestFinished(() => takeovers.fleet.destroy())
  for (const departure of departures)
    // Workers do not use the database.
    if (departure !== 'cut_off_database') await takeovers.ofWorker(departure)
  for (const departure of departures) await takeovers.ofScheduler(departure)
  expect((await takeovers.prove()).violations).toEqual([])
})
