import { Celeriac, chain } from '@celeriac/tasks'
import { expect, test } from 'vitest'
import { z } from 'zod'

const broker = 'redis://127.0.0.1:1'

test("on Redis, a priority beyond Celery's 0 to 9 is refused before anything is sent", async () => {
  const app = new Celeriac({ broker })
  const declare = (name, options) => app.task(name, z.tuple([]), () => null, options)
  const job = declare('job', { priority: 9 })
  const refusal = 'on Redis, a priority is 0 (first) to 9 (last)'
  expect(() => declare('late', { priority: 10 })).toThrow(refusal)
  expect(() => new Celeriac({ broker, routes: { job: { priority: 100 } } })).toThrow(refusal)
  await expect(job.applyAsync({ priority: 100 })).rejects.toThrow(refusal)
  await expect(app.apply(chain(job.si(), job.si().set({ priority: 100 })))).rejects.toThrow(refusal)
  expect(
    () => new Celeriac({ broker: 'amqp://127.0.0.1:1', routes: { job: { priority: 100 } } }),
  ).not.toThrow()
})
