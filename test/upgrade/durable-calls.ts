import { pathToFileURL } from 'node:url'
import { expect } from 'vitest'
import { until } from '../support/until.ts'
import { placeModule, type Service, thisVersion, type Version } from './version.ts'

type Start = (version: Version, args: readonly string[], env: Record<string, string>) => Promise<Service>

/**
 * An old worker leaves a durable call with finished steps, a failed call, and a call in the line of a held key. The returned
 * function has this version retry the failure and end the other calls, without repeating a step. An old worker then runs
 * a retry of this version, and the middle of a durable call that this version begins and ends.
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

  const untilAsleep = (app, limited = 0) =>
    until(async () =>
      expect(await app.queue(queue).counts()).toMatchObject({ waiting: 0, running: 0, sleeping: 1, limited }),
    )

  const left = await withWorker(old, 'old', async (app) => {
    const durable = await app.sendTask('remember')
    await (await app.sendTask('broken')).get({ timeout: 120 }).catch(String)
    const holder = await app.sendTask('held')
    await until(async () => expect(await holder.status()).toBe('RETRY'))
    const inLine = await app.sendTask('held')
    await untilAsleep(app, 1)
    return [durable.id, holder.id, inLine.id]
  })

  return async () => {
    const travelling = await withWorker(thisVersion, 'new', async (app) => {
      const { value: failure } = await app.failures({ task: 'broken' }).next()
      expect(failure.error.message).toBe('old')
      expect([failure.tags, (await app.findCall(failure.id)).tags]).toEqual([['old'], ['old']])
      await failure.retry()
      await expect((await app.result(failure.id).followRetries()).get({ timeout: 120 })).rejects.toThrow(
        'new',
      )
      await app.emit('upgraded', 'event')
      const values = await Promise.all(left.map((id) => app.result(id).get({ timeout: 120 })))
      expect(values, JSON.stringify(values)).toEqual([['old', 'old', 'event', 'new'], 'new', 'new'])
      await (await app.sendTask('single')).get({ timeout: 120 }).catch(String)
      const { id } = await app.sendTask('travel')
      await untilAsleep(app)
      return id
    })
    const own = (await import(pathToFileURL(placeModule(thisVersion, 'durable-tasks.mjs')).href)).createApp(
      servers,
    )
    await withWorker(old, 'old', async (app) => {
      const retry = await (await own.failures({ task: 'single' }).next()).value.retry()
      expect(await retry.get({ timeout: 120 })).toBe('old')
      await app.emit('there')
      await untilAsleep(app)
    }).finally(() => own.stop())
    await withWorker(thisVersion, 'new', async (app) => {
      await app.emit('back')
      expect(await app.result(travelling).get({ timeout: 120 })).toEqual(['new', 'old', 'new'])
    })
  }
}
