// A program with an embedded worker, which is also the module that the worker's children load.
import { isMainThread } from 'node:worker_threads'
import { Celeriac } from 'celeriac'
import { z } from 'zod'

const { BROKER, PREFIX, STARTS_IN_CHILDREN } = process.env
export const app = new Celeriac({ broker: BROKER, prefix: PREFIX, delayQueueType: 'classic' })

const place = !isMainThread ? 'thread' : process.send ? 'child' : 'main'
const isolations = ['inline', 'thread', 'process']
for (const isolation of isolations) app.task(isolation, z.tuple([]), () => place, { isolation })
app.task('fail', z.tuple([]), () => Promise.reject(new Error('broken')))

if (place === 'main' || STARTS_IN_CHILDREN) {
  const options = { module: import.meta.url, concurrency: 1 }
  const places = {}
  const worker = await app.worker(options)
  for (const name of isolations) places[name] = await (await app.sendTask(name)).get()
  await (await app.sendTask('fail')).get({ propagate: false })
  await worker.stop()
  const waiting = (await app.sendTask('inline')).get()
  await app.worker(options)
  places.afterRestart = await waiting
  await app.stop()
  process.stdout.write(JSON.stringify(places))
}
