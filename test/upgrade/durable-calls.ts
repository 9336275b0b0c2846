import { pathToFileURL } from 'node:url'
import { expect } from 'vitest'
import { until } from '../support/until.ts'
import { placeModule, type Service, thisVersion, type Version } from './version.ts'

type Start = (version: Version, args: readonly string[], env: Record<string, string>) => Promise<Service>

/**
 * An old worker leaves a durable call with finished steps, a failed call, and a call in the line of a held key. The returned
 * function has this version list the failure and end the other calls, without repeating a step.
 */
export async function leaveDurableCalls(
  old: Version,
  servers: { readonly broker: string; readonly prefix: string },
  start: Start,
): Promise<() => Promise<void>> {
  const queue = `${servers.prefix}left`
  async function withWorker(version: Version, side: string, use) {
    const file = placeModule(version, 'durable-tasks.mjs')
    const env = { APP_OPTIONS: JSON.stringify(servers), CELERIAC_QUEUE_PREFIX: servers.prefix, SIDE: side }
    const worker = await start(
      version,
      ['worker', '--import', file, '--broker-url', servers.broker, '-Q', queue],
      env,
    )
    const app = (await import(pathToFileURL(file).href)).createApp(servers)
    try {
      return await use(app)
    } finally {
      await Promise.all([worker.stop(), app.stop()])
    }
  }

  const left = await withWorker(old, 'old', async (app) => {
    const durable = await app.sendTask('remember')
    await (await app.sendTask('broken')).get({ timeout: 120 }).catch(String)
    const holder = await app.sendTask('held')
    await until(async () => expect(await holder.status()).toBe('RETRY'))
    const inLine = await app.sendTask('held')
    await until(async () =>
      expect(await app.queue(queue).counts()).toMatchObject({
        waiting: 0,
        running: 0,
        sleeping: 1,
        limited: 1,
      }),
    )
    return [durable.id, holder.id, inLine.id]
  })

  return () =>
    withWorker(thisVersion, 'new', async (app) => {
      const failures = []
      for await (const { error } of app.failures({ task: 'broken' })) failures.push(error.message)
      expect(failures).toEqual(['old'])
      await app.emit('upgraded', 'event')
      const values = await Promise.all(left.map((id) => app.result(id).get({ timeout: 120 })))
      expect(values, JSON.stringify(values)).toEqual([['old', 'old', 'event', 'new'], 'new', 'new'])
    })
}
