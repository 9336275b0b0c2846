import { Celeriac } from '@celeriac/queue'
import { z } from 'zod'

const byKey = ([key]) => key
const schema = z.tuple([z.string(), z.string(), z.number()])
const keyed = ({ perKey, ...limit }) => (perKey ? { ...limit, key: byKey } : limit)

/**
 * Declares the tasks of a scenario. A handler reports its start, and then does only what `command` tells it: it calls its
 * own task, or ends in one of three ways.
 */
export function createModelApp({ options, tasks, hasSchedule, worker, report, now = Date.now }) {
  const app = new Celeriac(options)
  const gates = new Map()
  let count = 0
  const call = ({ task, key, id, frozenUntil = 0, ...callOptions }, stranger) =>
    stranger?.sendTask(task, [key, id, frozenUntil], {}, callOptions) ??
    declared.get(task).applyAsync({ args: [key, id, frozenUntil], ...callOptions })

  /** A worker reads the key after it has received a call, and before the store knows of that call. */
  function freezeAndReadKey([key, id, frozenUntil]) {
    if (worker === 'caller' || frozenUntil <= now()) return key
    report({ event: 'frozen', id, worker })
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, frozenUntil - now())
    return key
  }

  async function handle([, id], context) {
    const { request, signal } = context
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
      unique: unique && { ...unique, key: freezeAndReadKey },
      debounce: debounce && { ...debounce, key: freezeAndReadKey },
    }
    return [name, app.task(name, schema, handle, limits)]
  }
  const declared = new Map([{ name: 'plain' }, ...tasks].map(declare))
  const tick = (_, { request }) =>
    void report({
      event: 'fired',
      id: request.id,
      worker,
      dueAt: Date.parse(request.headers.celeriac_due),
      at: now(),
    })
  if (hasSchedule) app.task('tick', z.tuple([]), tick, { schedule: { every: 1 } })
  return { app, call, command: (order) => gates.get(order.token)?.(order) }
}
