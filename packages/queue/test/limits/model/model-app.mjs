import { Celeriac } from '@celeriac/queue'
import { z } from 'zod'

const byKey = ([key]) => key
const keyed = ({ perKey, ...limit }) => (perKey ? { ...limit, key: byKey } : limit)

/**
 * Declares the tasks of a scenario. A handler reports its start, and then does only what `command` tells it: it calls its
 * own task, or ends in one of three ways.
 */
export function createModelApp({ options, tasks, worker, report, now = Date.now }) {
  const app = new Celeriac(options)
  const gates = new Map()
  let count = 0
  const call = ({ task, key, ...callOptions }) =>
    declared.get(task).applyAsync({ args: [key], ...callOptions })

  async function handle(_, context) {
    const { request, signal } = context
    const id = request.id.split('.').at(-1)
    const token = `${id}@${worker}#${++count}`
    const next = () =>
      new Promise((resolve) => {
        gates.set(token, resolve)
        signal.addEventListener('abort', () => resolve({ do: 'abort' }))
        if (signal.aborted) resolve({ do: 'abort' })
      })
    let pending = next()
    report({ event: 'start', token, id, retries: request.retries, worker, at: now() })
    for (;;) {
      const order = await pending
      if (order.do === 'succeed') return token
      if (order.do === 'fail') throw new Error(token)
      if (order.do === 'retry') return context.retry({ countdown: order.countdown })
      if (order.do === 'abort') {
        report({ event: 'aborted', token })
        throw signal.reason
      }
      pending = next()
      await call(order.call)
      report({ event: 'called', token })
    }
  }

  const declare = ({ name, concurrency, rate, unique, debounce }) => {
    const limits = {
      concurrency: concurrency && keyed(concurrency),
      rate: rate && keyed(rate),
      unique,
      debounce,
    }
    return [name, app.task(name, z.tuple([z.string()]), handle, limits)]
  }
  const declared = new Map([{ name: 'plain' }, ...tasks].map(declare))
  return { app, call, command: (order) => gates.get(order.token)?.(order) }
}
