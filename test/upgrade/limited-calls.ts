import { pathToFileURL } from 'node:url'
import { expect } from 'vitest'
import { until } from '../support/until.ts'
import { placeModule, type Service, thisVersion, type Version } from './version.ts'

const file = 'limited-tasks.mjs'

/**
 * An old caller and worker leave limited calls waiting: in the limit store, or before 0.4.0 in the broker's delay queues.
 * A new worker must end them all.
 */
export async function takeOverLimitedCalls(
  old: Version,
  env: Readonly<Record<string, string>>,
  start: (version: Version, args: readonly string[]) => Promise<Service>,
): Promise<void> {
  const { createApp } = await import(pathToFileURL(placeModule(old, file)).href)
  const app = createApp(env)
  try {
    const oldWorker = await start(old, ['worker', '--import', placeModule(old, file)])
    const numbers = Array.from({ length: 30 }, (_, n) => n)
    const call = (name: string, count: number) =>
      app.applyMany(numbers.slice(0, count).map((n) => app.signature(name, { args: [n] })))
    const calls = [await call('paced', 30), await call('debounced', 3), await call('unique', 3)]
    await until(async () => expect(await calls[2][0].status()).toBe('RETRY'))
    await oldWorker.stop()
    expect(await calls[0].at(-1).status()).toBe('PENDING')

    const newWorker = await start(thisVersion, ['worker', '--import', placeModule(thisVersion, file)])
    const values = await Promise.all(
      calls.map((results) => Promise.all(results.map((result) => result.get({ timeout: 240 })))),
    )
    expect(values, JSON.stringify(values)).toEqual([numbers, [2, 2, 2], [0, 0, 0]])
    await newWorker.stop()
  } finally {
    await app.stop()
  }
}
