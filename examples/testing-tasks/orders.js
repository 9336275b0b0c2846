import { Celeriac } from 'celeriac'
import { z } from 'zod'

export const app = new Celeriac({
  broker: process.env.BROKER_URL ?? 'amqp://127.0.0.1:5672',
  backend: process.env.RESULTS_URL ?? 'redis://127.0.0.1:6379',
})

export class GatewayError extends Error {}

export const gateway = {
  /** @type {(order: string, signal: AbortSignal) => Promise<string>} */
  charge: () => Promise.reject(new GatewayError('connect your payment provider here')),
}

export const charge = app.task(
  'orders.charge',
  z.object({ order: z.string() }),
  async ({ order }, context) => {
    await context.updateState('CHARGING', { order })
    const payment = await gateway.charge(order, context.signal)
    await app.sendTask('mail.receipt', [payment], {}, { queue: 'python', countdown: 60 })
    return payment
  },
  { retryFor: [GatewayError], retryBackoff: 10, retryJitter: false, softTimeLimit: 30 },
)

export const count = app.task('orders.count', z.tuple([z.array(z.string())]), ([all]) => all.length)
