import { closeSync, fstatSync, openSync, statSync } from 'node:fs'
import { isatty } from 'node:tty'

const standardStreams = [0, 1, 2]

/**
 * Node.js forgets at its start that `nohup` told it to ignore SIGHUP, so `nohup` is known by its other traces: the process
 * belongs to a terminal, has no stream on it, and writes to a file or to /dev/null.
 */
export function isUnderNohup(): boolean {
  const output = fstatSync(1)
  // Node.js 20 stops resolving symbolic links, such as pnpm's, while the last file it examined synchronously is a pipe.
  statSync('/')
  if (standardStreams.some(isatty) || output.isFIFO() || output.isSocket()) return false
  try {
    closeSync(openSync('/dev/tty', 'r'))
    return true
  } catch {
    return false
  }
}

/** At its exit Node.js resets its terminal, and aborts if that has hung up. It passes over a stream that is closed. */
export function tolerateLostTerminal(): void {
  for (const stream of standardStreams.filter(isatty))
    process.once('exit', () => {
      if (!isatty(stream)) closeSync(stream)
    })
}
