// Copied into each version's folder, so that `celeriac` is that version.
import { Celeriac } from 'celeriac'
import { z } from 'zod'

export function createApp(env) {
  const app = new Celeriac({
    broker: env.CELERIAC_AMQP_URL,
    backend: env.CELERIAC_DATABASE_URL,
    prefix: env.CELERIAC_QUEUE_PREFIX,
  })
  const declare = (name, limits, handler = ([n]) => n) => app.task(name, z.tuple([z.int()]), handler, limits)
  const retryOnce = ([n], { request, retry }) => (request.retries === 0 ? retry({ countdown: 10 }) : n)
  declare('paced', { rate: { limit: '2/s' } })
  declare('debounced', { debounce: { key: () => 'all', wait: 10 } })
  declare('unique', { unique: { key: () => 'all', for: 0 } }, retryOnce)
  return app
}

export const app = process.env.CELERIAC_AMQP_URL && createApp(process.env)
