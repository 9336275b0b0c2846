import type { PlainTasksOptions } from '@celeriac/queue'
import type { AppLimits, TaskPool } from '@celeriac/queue/worker'
import { AsyncSlots } from './async-slots.ts'
import type { Manifest } from './manifest.ts'

/** The other pools do not fork, so a coroutine takes one of their slots. */
const listAsyncTasks = ({ pool, tasks }: Manifest): ReadonlySet<string> =>
  new Set(tasks.filter((task) => pool === 'prefork' && task.is_async).map(({ name }) => name))

export function planAsyncSlots(manifest: Manifest, limits: AppLimits): PlainTasksOptions['createExtraSlots'] {
  const asyncTasks = listAsyncTasks(manifest)
  const isLimited = (task: string): boolean => limits.has(task)
  const options = { size: manifest.async_concurrency, asyncTasks, isLimited }
  return asyncTasks.size === 0 ? undefined : (host) => new AsyncSlots(host, options)
}

/** Gives the calls of `async def` tasks to `asyncPool`, and all others to `pool`. */
export function joinPools(pool: TaskPool, asyncPool: TaskPool, manifest: Manifest): TaskPool {
  const asyncTasks = listAsyncTasks(manifest)
  if (asyncTasks.size === 0) return pool
  return {
    ...pool,
    get children() {
      return [...pool.children, ...asyncPool.children]
    },
    run: (job) => (asyncTasks.has(job.task.name) ? asyncPool : pool).run(job),
    resize: async (size) => void (await Promise.all([pool.resize(size), asyncPool.resize(size)])),
    stop: async () => void (await Promise.all([pool.stop(), asyncPool.stop()])),
    restart() {
      pool.restart?.()
      asyncPool.restart?.()
    },
  }
}
