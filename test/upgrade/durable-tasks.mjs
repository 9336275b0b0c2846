// Copied into each version's folder, so that `celeriac` is that version.
import { Celeriac } from 'celeriac'
import { z } from 'zod'

export function createApp(options) {
  const app = new Celeriac({ ...options, defaultQueue: `${options.prefix}left` })
  const declare = (name, handler, more) => app.task(name, z.tuple([]), handler, more)
  const { SIDE } = process.env
  async function remember(_, ctx) {
    const first = await ctx.step('first', () => SIDE)
    const child = await ctx.call('child', app.signature('side'))
    return [first, child, await ctx.waitFor('upgraded', { timeout: 3_600 }), SIDE]
  }
  const holdOnOld = (_, { retry }) => (SIDE === 'old' ? retry({ countdown: 20, hold: true }) : SIDE)
  async function travel(_, ctx) {
    const sides = [await ctx.step('start', () => SIDE)]
    for (const leg of ['there', 'back'])
      sides.push(await ctx.waitFor(leg).then(() => ctx.step(`${leg} by`, () => SIDE)))
    return sides
  }
  const failOnNew = () => (SIDE === 'new' ? Promise.reject(new Error(SIDE)) : SIDE)
  declare('travel', travel, { durable: true })
  declare('single', failOnNew, { unique: { for: 0 } })
  declare('side', () => SIDE)
  declare('remember', remember, { durable: true })
  declare('broken', () => Promise.reject(new Error(SIDE)), { tags: () => [SIDE] })
  declare('held', holdOnOld, { concurrency: [{ key: () => 'all', max: () => 1 }, { max: 5 }] })
  return app
}

export const app = process.env.APP_OPTIONS && createApp(JSON.parse(process.env.APP_OPTIONS))
