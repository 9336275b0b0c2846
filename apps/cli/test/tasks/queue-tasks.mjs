import { Celeriac } from '@celeriac/tasks'
import { z } from 'zod'

/** The calls run until their worker stops. */
function createApp({ broker, prefix, limitStore, keyPrefix }) {
  const app = new Celeriac({ broker, prefix, limitStore, keyPrefix, backend: 'disabled://' })
  const hold = (_args, { signal }) =>
    new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(signal.reason)))
  app.task('plain', z.tuple([]), hold)
  app.task('limited', z.tuple([]), hold, { concurrency: { max: 1 } })
  return app
}

export const app = createApp(JSON.parse(process.env.QUEUE_TASKS))
