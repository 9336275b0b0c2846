import { Celeriac } from '@celeriac/queue'
import { z } from 'zod'

/** A child process or thread runs only the handlers, so its own application needs no server. */
export const app = declareTasks(new Celeriac({ broker: 'redis://127.0.0.1:1' }))

export function declareTasks(own, isolation) {
  const double = own.task('double', z.tuple([z.int()]), ([value]) => 2 * value)
  async function flow([drawn], ctx) {
    const bytes = await ctx.step('draw', () => Buffer.from(String(drawn)), { retries: 1 })
    const doubled = await ctx.call('double', double.s(drawn))
    await ctx.sleep('pause', 0.05)
    return [doubled - drawn - Number(bytes.toString()), await ctx.waitFor('go')]
  }
  const schema = z.tuple([z.int().default(() => Math.floor(Math.random() * 1e9))])
  own.task('flow', schema, flow, { durable: true, isolation, unique: { for: 0 } })
  const crash = () => (isolation === 'inline' ? Promise.reject(new Error('no')) : process.exit(1))
  own.task('crash', z.tuple([z.string()]), crash, {
    isolation,
    onFailure: ([event], error) => own.emit(event, error.name),
  })
  return own
}
