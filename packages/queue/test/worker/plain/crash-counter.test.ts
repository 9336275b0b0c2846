import { silentLogger } from '@celeriac/runtime'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { limitedApp } from '../../limits/limited-app.ts'

it.each([
  [1, {}],
  [4, { backend: 'disabled://' }],
])(
  'parks only the tasks that kill a worker without children, with %i slots and %j',
  async (concurrency, options) => {
    const { createApp, connect, pass, work, app: caller } = await limitedApp()
    const [ended, parked] = [[] as string[], [] as string[]]
    let [deaths, isAlive] = [0, false]
    for (const name of ['slow', 'crash', 'quick', 'crash too', 'slow too'])
      await caller.sendTask('job', [name])
    for (let round = 0; round < 60; round++) {
      if (!isAlive) {
        const broker = await connect()
        const app = await createApp({ broker, ...options })
        let isDead = false
        const handler = async ([name]) => {
          if (isDead) return
          await work(name.startsWith('slow') ? 2_000 : 100)
          if (isDead) return
          if (!name.startsWith('crash')) return void ended.push(name)
          ;[isDead, isAlive, deaths] = [true, false, deaths + 1]
          await broker.stop()
          void worker.abort()
        }
        app.task('job', z.tuple([z.string()]), handler, {
          onFailure: ([name], error) => parked.push(`${name}: ${error.name}`),
        })
        isAlive = true
        const worker = await app.worker({ concurrency, logger: silentLogger() })
      }
      await pass(1_000, 250)
    }
    expect(parked.toSorted()).toEqual(['crash too: WorkerLostError', 'crash: WorkerLostError'])
    expect([ended.toSorted(), deaths <= 18]).toEqual([['quick', 'slow', 'slow too'], true])
  },
)
