import { ChildPool } from '@celeriac/queue'
import type { TaskPool } from '@celeriac/queue/worker'
import { stopNoticeMs, type Logger } from '@celeriac/runtime'
import { z } from 'zod'
import { CeleryChild } from './celery-child.ts'
import type { CeleryParent } from './celery-parent.ts'
import type { CelerySettler } from './celery-settler.ts'
import type { Manifest } from './manifest.ts'
import { SendAhead } from './send-ahead.ts'
import { UnforkedPool } from './unforked-pool.ts'

/** Gives the pool that the application has chosen. As in Celery, `worker_ready` follows its start, and precedes the first call. */
export function createPool(
  parent: CeleryParent,
  settler: CelerySettler,
  manifest: Manifest,
  logger: Logger,
): TaskPool & { readonly sender: SendAhead | undefined } {
  const sender = new SendAhead(manifest.max_tasks)
  const pool: TaskPool =
    manifest.pool === 'prefork'
      ? new ChildPool({
          isolation: 'process',
          spawn: (listener) => new CeleryChild(parent, settler, sender, manifest.start_timeout, listener),
          modules: [],
          maxTasksPerChild: manifest.max_tasks,
          maxMemoryBytes: manifest.max_kib && manifest.max_kib * 1_024,
          stopNoticeMs,
          logger,
        })
      : new UnforkedPool(parent, settler, manifest, logger)
  let ready: Promise<void> | undefined
  const announceReady = async (): Promise<void> => {
    const revoked = await parent.ask({ type: 'ready' })
    settler.revokedByApplication = new Set(z.array(z.string()).parse(revoked))
  }
  return {
    isolation: 'process',
    sender: manifest.pool === 'prefork' ? sender : undefined,
    get children() {
      return pool.children
    },
    maxTasksPerChild: pool.maxTasksPerChild,
    run: (job) => pool.run(job),
    stop: () => pool.stop(),
    restart: () => pool.restart?.(),
    async resize(size) {
      await pool.resize(size)
      await (ready ??= announceReady())
    },
  }
}
