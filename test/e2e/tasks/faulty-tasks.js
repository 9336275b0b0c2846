// Handlers that misbehave, for `task-faults.e2e.ts` and `task-history.slow.ts`.
// Each run appends a line to the file FAULTS_JOURNAL.
import { appendFileSync, existsSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { Celeriac } from 'celeriac'
import { z } from 'zod'

const { FAULTS_AMQP_URL: broker = '', FAULTS_REDIS_URL: backend = '' } = process.env
const {
  FAULTS_PREFIX: prefix = '',
  FAULTS_KEY_PREFIX: keyPrefix = '',
  FAULTS_JOURNAL: journal = '',
} = process.env

export const app = new Celeriac({
  broker,
  backend,
  prefix,
  keyPrefix,
  defaultQueue: `${prefix}jobs`,
  delayQueueType: 'classic',
  waitForNewerWorker: 0,
  queues: [
    { name: `${prefix}bounded`, deliveryLimit: 1, ...(broker.startsWith('amqp') && { type: 'quorum' }) },
  ],
})

const none = z.tuple([])
const name = z.tuple([z.string()])
/** @param {string} line */
const write = (line) => appendFileSync(journal, `${line}\n`)

const note = app.task('note', name, ([line]) => write(line))

app.task('wait', name, async ([line]) => {
  write(line)
  while (!existsSync(`${journal}.go`)) await setTimeout(20)
})

// Five seconds are more than three heartbeat intervals.
app.task('block', none, () => {
  write('block')
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5_000)
})

app.task('float', none, () => {
  void Promise.reject(new Error('nobody awaits this'))
  return new Promise(() => {})
})

app.task(
  'throw-in-callback',
  none,
  () =>
    new Promise(() =>
      setImmediate(() => {
        throw new Error('thrown in a callback')
      }),
    ),
)

app.task('throw-later', none, () => void setTimeout(1).then(() => Promise.reject(new Error('too late'))))

app.task('call-later', name, ([line]) => void setTimeout(50).then(() => note.delay(line)), {
  isolation: 'process',
})

app.task('poison', none, () => process.kill(process.pid, 'SIGKILL'))
