import { createTestQueue } from '../../../src/testing/index.ts'
import { createModelApp } from './model-app.mjs'
import { answerOf, type Subject } from './subject.ts'

const nothing = async (): Promise<void> => {}

/** The test kit has one worker, which is always there. It stands in for either broker, and connects to neither. */
export const testKit: Subject = {
  name: 'the test kit',
  abilities: (seed) => ({ broker: seed % 5 < 3 ? 'Redis' : 'RabbitMQ', hasWorkers: false, canWipe: false }),
  async open({ broker, tasks, slots }, report) {
    const options =
      broker === 'Redis'
        ? { broker: 'redis://unused.invalid' }
        : {
            broker: 'amqp://unused.invalid',
            backend: 'redis://unused.invalid',
            queues: [{ name: 'celery', maxPriority: 9 }],
          }
    const now = (): number => queue.now.getTime()
    const { app, call, command } = createModelApp({ options, tasks, worker: 'w0', report, now })
    const queue = await createTestQueue(app, { concurrency: slots, now: new Date('2030-01-01') })
    const watched = new Map()
    const pass = async (ms: number): Promise<void> => {
      await queue.advance(ms / 1_000, { wait: false })
      for (const [id, result] of watched) {
        if (!(await result.ready())) continue
        watched.delete(id)
        report(answerOf(id, await result.status(), await result.result()))
      }
    }
    return {
      app,
      patienceMs: 1_500,
      isPunctual: true,
      now,
      pass,
      call: (message) => call(message),
      watch: (id, result) => void watched.set(id, result),
      command: (_, order) => command(order),
      countLimited: () => pass(0).then(() => Infinity),
      hearFrom: nothing,
      start: nothing,
      end: nothing,
      wipe: nothing,
      close: () => queue.stop(),
    }
  },
}
