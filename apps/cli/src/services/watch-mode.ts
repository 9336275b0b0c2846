import { spawn } from 'node:child_process'
import { once } from 'node:events'

const stopSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/**
 * Runs this command line again under `node --watch`, which knows every file that the worker has loaded. After a change, it
 * lets the worker stop cleanly before it starts the next one. Resolves with false if the watcher failed.
 */
export async function runWatched(): Promise<boolean> {
  const args = process.argv.slice(1).filter((arg) => arg !== '--watch')
  const watcher = spawn(
    process.execPath,
    [...process.execArgv, '--watch', '--watch-preserve-output', ...args],
    {
      stdio: 'inherit',
    },
  )
  // The watcher passes only SIGINT and SIGTERM on to the worker.
  const stop = (signal: NodeJS.Signals): void => void watcher.kill(signal === 'SIGINT' ? signal : 'SIGTERM')
  for (const signal of stopSignals) process.on(signal, stop)
  try {
    const [code] = (await once(watcher, 'exit')) as [number | null]
    return code === 0 || watcher.killed
  } finally {
    for (const signal of stopSignals) process.off(signal, stop)
  }
}
