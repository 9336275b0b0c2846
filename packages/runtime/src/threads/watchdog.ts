import { startBackgroundThread } from './background-thread.ts'
import { watchProcess } from './watchdog-thread-body.ts'

interface WatchdogOptions {
  readonly intervalMs: number
  readonly maxRssBytes?: number
}

/** Kills this child process when its parent is gone or it uses too much memory, even while its event loop is blocked. */
export function startWatchdog({ intervalMs, maxRssBytes }: WatchdogOptions): void {
  startBackgroundThread(watchProcess, {
    name: 'watchdog',
    env: {},
    workerData: { parentPid: process.ppid, intervalMs, maxRssBytes },
    onFailure(error) {
      throw error
    },
  })
}
