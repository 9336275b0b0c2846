import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { OwnRabbit } from '../../../support/own-rabbit.ts'
import type { GrowthSubject } from '../subject.ts'

/** Real workers with Python. Each takes some 250 MB of memory. */
export const subject: GrowthSubject = {
  of: 'workers that start together',
  cost: 'seconds until each is ready or has died',
  sizes: [3, 10, 30],
  async prepare({ checkout, defer }) {
    const rabbit = await OwnRabbit.start()
    defer(() => rabbit.destroy())
    const dataDir = await mkdtemp(join(tmpdir(), 'celeriac-growth-'))
    defer(() => rm(dataDir, { recursive: true, force: true }))
    const args = [join(checkout, 'apps/cli/bin/celeriac.mjs'), 'worker', '--http-port', '0', '-c', '1']
    const env = { ...process.env, CELERIAC_AMQP_URL: rabbit.url, CELERIAC_DATA_DIR: dataDir }
    return async (size) => {
      const startedAt = performance.now()
      const workers = Array.from({ length: size }, () => spawn(process.execPath, args, { env }))
      const exits = workers.map((worker) => once(worker, 'exit'))
      const ready = (await Promise.all(workers.map(becomesReady))).filter(Boolean).length
      const cost = (performance.now() - startedAt) / 1_000
      for (const worker of workers) worker.kill('SIGTERM')
      await Promise.all(exits)
      return { cost, ready, died: size - ready }
    }
  },
}

/** The last words of a worker that dies first go to standard error. */
function becomesReady(worker: ChildProcess): Promise<boolean> {
  return new Promise((resolve) => {
    let output = ''
    const isReady = (): boolean => output.includes('is ready')
    for (const stream of [worker.stdout, worker.stderr])
      stream?.setEncoding('utf8').on('data', (text: string) => {
        output += text
        if (isReady()) resolve(true)
      })
    worker.once('close', () => {
      if (!isReady()) console.error(output.slice(-1_000))
      resolve(false)
    })
  })
}
