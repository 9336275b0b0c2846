import { appendFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { Celeriac } from '@celeriac/queue'
import { z } from 'zod'

/** Milliseconds by the machine's monotonic clock, which all processes share. */
export const monotonicMs = () => Number(process.hrtime.bigint()) / 1e6

export const perSecond = 20

const key = ([name]) => name
const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)

/** Each task takes a key and a time to work for, notes its start and end in the journal, and returns its id. */
export function createFleetApp({ options, journal }) {
  const app = new Celeriac(options)
  const declare = (task, limits, work = (ms, signal) => setTimeout(ms, null, { signal })) =>
    app.task(
      task,
      z.tuple([z.string(), z.number()]),
      async ([name, ms], { request: { id }, signal }) => {
        const mark = (event) => {
          const line = { task, key: name, id, event, pid: process.pid, at: monotonicMs() }
          appendFileSync(journal, `${JSON.stringify(line)}\n`)
        }
        mark('start')
        try {
          if (ms > 0) await work(ms, signal)
        } finally {
          mark('end')
        }
        return id
      },
      limits,
    )
  return {
    app,
    unlimited: declare('unlimited', {}),
    paired: declare('paired', { concurrency: { key, max: 2 } }),
    single: declare('single', { concurrency: { key, max: 1 } }),
    blocking: declare('blocking', { concurrency: { key, max: 1 } }, block),
    paced: declare('paced', { rate: { key, limit: `${perSecond}/s` } }),
    unique: declare('unique', { unique: { key, for: 3_600 } }),
    debounced: declare('debounced', { debounce: { key, wait: 1.5 } }),
  }
}
