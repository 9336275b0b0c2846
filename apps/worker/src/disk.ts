import { artifactRootUrl, localDirectoryOf } from '@celeriac/artifacts'
import type { Clock } from '@celeriac/core'
import { DiskGuard, diskReport, type Logger } from '@celeriac/runtime'
import type { TaskWorker } from '@celeriac/tasks'
import type { WorkerConfig } from './config.ts'

export type DiskSettings = Pick<WorkerConfig, 'artifactUrl' | 'dataDir' | 'localDir' | 'minFreeDiskMib'>

/**
 * Watches the disk that the operators write to: while it is full, the worker takes none, for each would fail; those that
 * run may still make it.
 */
export function watchDisk(
  { artifactUrl = null, dataDir = '.', localDir = null, minFreeDiskMib = 0 }: Partial<DiskSettings>,
  worker: Pick<TaskWorker, 'pauseOperators' | 'resumeOperators'>,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): DiskGuard {
  return new DiskGuard({
    path: localDirectoryOf(artifactRootUrl({ artifactUrl, dataDir }), localDir ?? dataDir),
    minFreeBytes: minFreeDiskMib * 1_048_576,
    clock,
    onChange: (state) => {
      if (state.isFull) {
        logger.error({ disk: diskReport(state) }, 'the disk is full; no operators are taken')
        worker.pauseOperators(`the disk is full: less than ${minFreeDiskMib} MiB are free for artifacts`)
      } else {
        logger.warn('the disk has space again; operators are taken')
        worker.resumeOperators()
      }
    },
  })
}
