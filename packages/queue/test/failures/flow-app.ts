import { z } from 'zod'
import { MemoryLimitStore } from '../../src/limits/memory-limit-store.ts'
import { limitedApp } from '../limits/limited-app.ts'

export async function listFailures(app, filter = {}) {
  const failures = []
  for await (const failure of app.failures(filter)) failures.push(failure)
  return failures
}

/** `job` takes the given time, and fails while its name is in `broken`. `finish` notes its argument. */
export async function flowApp(options = {}) {
  let skippedMs = 0
  const limitStore = new MemoryLimitStore({ clock: { now: () => served.clock.now() + skippedMs } })
  const served = await limitedApp({ limitStore, ...options })
  const { app, work, pass } = served
  const [ran, finished, broken] = [[], [], new Set()]
  const job = app.task('job', z.tuple([z.string(), z.number().optional()]), async ([name, ms]) => {
    ran.push(name)
    if (ms) await work(ms)
    if (broken.has(name)) throw new RangeError(`${name} is broken`)
    return name.toUpperCase()
  })
  const finish = app.task('finish', z.tuple([z.any()]), ([values]) => (finished.push(values), values))
  const failures = (filter?) => listFailures(app, filter)
  const retryAll = async (filter?) => {
    for await (const failure of app.failures(filter)) await failure.retry()
    await pass(1_000)
  }
  /** Moves only the store's clock, which spares the worker's heartbeats. */
  const skip = (ms: number) => void (skippedMs += ms)
  return { ...served, skip, ran, finished, broken, job, finish, failures, retryAll }
}
