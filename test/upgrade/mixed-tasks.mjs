// Copied into each version's folder, so that `celeriac` is that version.
import { setTimeout as delay } from 'node:timers/promises'
import { Celeriac } from 'celeriac'
import { z } from 'zod'

export { chain, chord } from 'celeriac'

export function createApp(options) {
  const app = new Celeriac(options)
  const declare = (name, handler, more) => app.task(name, z.tuple([z.any()]), handler, more)
  const echo = ([value]) => value
  async function occupy() {
    const from = Date.now()
    await delay(100)
    return { pid: process.pid, from, to: Date.now() }
  }
  declare('increment', ([n]) => n + 1)
  declare('echo', echo)
  declare('fail', ([message]) => Promise.reject(new Error(message)))
  declare('retried', ([n], { request, retry }) => (request.retries === 0 ? retry({ countdown: 1 }) : n))
  declare('free', occupy)
  declare('exclusive', occupy, { concurrency: { max: 1 } })
  declare('paced', echo, { rate: { limit: '2/s' } })
  declare('debounced', echo, { debounce: { key: ([{ key }]) => key, wait: 3 } })
  declare('unique', echo, { unique: { key: ([{ key }]) => key, for: 600 } })
  async function parent([n], ctx) {
    const answer = await ctx.call('child', app.signature('increment', { args: [n] }))
    return [answer, await ctx.waitFor('go', { timeout: 600 })]
  }
  declare('parent', parent, { durable: true, queue: `${options.prefix}durable` })
  return app
}

export const app = process.env.APP_OPTIONS && createApp(JSON.parse(process.env.APP_OPTIONS))
