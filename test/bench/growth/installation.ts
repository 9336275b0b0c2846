import { join } from 'node:path'
import type * as TasksPackage from '@celeriac/tasks'
import { OwnRabbit } from '../../support/own-rabbit.ts'
import { cpuTimeOf } from '../src/predict/cpu-time.ts'
import type { Surroundings } from './subject.ts'

/** Starts a RabbitMQ that does nothing else, and a caller from the checkout. */
export async function startInstallation({ checkout, defer }: Surroundings) {
  const tasks = (await import(join(checkout, 'packages/tasks/dist/index.js'))) as typeof TasksPackage
  const rabbit = await OwnRabbit.start()
  defer(() => rabbit.destroy())
  const app = new tasks.Celeriac({ broker: rabbit.url, backend: 'disabled://', publishTimeout: 60 })
  defer(() => app.stop())

  /** Gives the duration of the work and the processor time that RabbitMQ spends meanwhile. */
  const timed = async (work: () => Promise<unknown>): Promise<{ seconds: number; brokerMs: number }> => {
    const [startedAt, usBefore] = [performance.now(), cpuTimeOf(rabbit.pid)]
    await work()
    return {
      seconds: (performance.now() - startedAt) / 1_000,
      brokerMs: (cpuTimeOf(rabbit.pid) - usBefore) / 1_000,
    }
  }
  const callMany = async (count: number, options: { readonly countdown?: number } = {}): Promise<void> => {
    for (let left = count; left > 0; left -= 500)
      await app.applyMany(Array.from({ length: Math.min(left, 500) }, () => app.signature('noop', options)))
  }
  return { app, timed, callMany }
}
