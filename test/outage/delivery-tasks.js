/** The tasks of once-only.slow.ts. As a program, it is an application with a worker in its own process. */
import { appendFileSync } from 'node:fs'
import process from 'node:process'
import { setTimeout } from 'node:timers/promises'
import { Celeriac } from '@celeriac/tasks'
import { z } from 'zod'

export const app = new Celeriac(JSON.parse(process.env.APP_OPTIONS))

const log = (event, name) =>
  appendFileSync(process.env.EFFECT_LOG, `${JSON.stringify({ event, name, pid: process.pid })}\n`)

async function work([name, seconds]) {
  log('started', name)
  await setTimeout(seconds * 1_000)
  if (name === 'poison') process.kill(process.pid, 'SIGKILL')
  // As when a container runs out of memory.
  if (name === 'poison of all') process.kill(Number(process.env.WORKER_PID), 'SIGKILL')
  if (name === 'poison of all') process.kill(process.pid, 'SIGKILL')
  log('ended', name)
}

process.env.WORKER_PID ??= String(process.pid)
const schema = z.tuple([z.string(), z.number()])
app.task('work', schema, work)
if (JSON.parse(process.env.APP_OPTIONS).limitStore)
  app.task('limited', schema, work, { concurrency: { max: 10 } })

if (process.argv[1] === import.meta.filename) {
  await app.worker()
  process.stdout.write('the worker is ready\n')
}
