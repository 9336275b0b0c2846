import { Celeriac } from '@celeriac/queue'
import { z } from 'zod'

/** A child process or thread runs only the handlers, so its own application needs no server. */
export const app = declareTasks(new Celeriac({ broker: 'redis://127.0.0.1:1' }))

export function declareTasks(own, isolation = 'inline') {
  const double = own.task('double', z.tuple([z.int()]), ([value]) => 2 * value)
  async function flow(_, ctx) {
    const drawn = await ctx.step('draw', () => Math.floor(Math.random() * 1e9))
    const doubled = await ctx.call('double', double.s(drawn))
    await ctx.sleep('pause', 0.05)
    return [doubled - 2 * drawn, await ctx.waitFor('go')]
  }
  own.task('flow', z.tuple([]), flow, { durable: true, isolation, unique: { for: 0 } })
  return own
}
