/**
 * Reads the file back from the page cache, so no chunks pile up in memory when the thread falls behind.
 * Runs from its text: see `ThreadBody` in the runtime package for the rules.
 */
export function hashGrowingFile(): void {
  const { openSync, readSync } = process.getBuiltinModule('node:fs')
  const { parentPort, workerData } = process.getBuiltinModule('node:worker_threads')
  const hash = process.getBuiltinModule('node:crypto').createHash('sha256')
  const file = openSync(workerData as string, 'r')
  const buffer = Buffer.alloc(262_144)
  let at = 0
  parentPort?.on('message', ({ bytes, isWhole }: { bytes: number; isWhole: boolean }) => {
    while (at < bytes) {
      const length = readSync(file, buffer, 0, Math.min(buffer.length, bytes - at), at)
      if (length === 0) throw new Error('the file is shorter than what was written')
      hash.update(buffer.subarray(0, length))
      at += length
    }
    if (isWhole) parentPort?.postMessage(hash.digest('hex'))
  })
}
