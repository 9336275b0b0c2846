// Copied into each version's folder, so that `celeriac` is that version. SIDE says which version ran a call or a step.
import { Celeriac } from 'celeriac'
import { z } from 'zod'

export { chain, chord, group } from 'celeriac'

export function createApp(options) {
  const app = new Celeriac(options)
  const declare = (name, handler, more) => app.task(name, z.tuple([z.any()]), handler, more)
  const { SIDE } = process.env
  const echo = ([value]) => value
  const sign = ([value]) => [value, SIDE]
  async function remember(_, ctx) {
    const first = await ctx.step('first', () => SIDE)
    const child = await ctx.call('child', app.signature('sign', { args: ['child'] }))
    return [first, child, await ctx.waitFor('upgraded', { timeout: 86_400 }), SIDE]
  }
  const retryOnOld = (more) => (args, ctx) =>
    SIDE === 'old' ? ctx.retry({ countdown: 20, ...more }) : sign(args)
  const failOnOld = (args) => (SIDE === 'old' ? Promise.reject(new Error('broken')) : sign(args))
  const key = () => 'all'
  declare('echo', echo)
  declare('sign', sign)
  declare('broken', failOnOld, { tags: () => ['tagged'] })
  declare('paced', sign, { rate: { limit: '1/s' } })
  declare('debounced', sign, { debounce: { key, wait: 20 } })
  declare('unique', sign, { unique: { key, for: 86_400 } })
  declare('held', retryOnOld({ hold: true }), { concurrency: [{ key, max: () => 1 }, { max: 5 }] })
  declare('remember', remember, { durable: true })
  return app
}

export const app = process.env.APP_OPTIONS && createApp(JSON.parse(process.env.APP_OPTIONS))
