interface WatchdogData {
  readonly parentPid: number
  readonly intervalMs: number
  readonly maxRssBytes: number | undefined
}

/** Runs from its text: see `ThreadBody` for the rules. */
export function watchProcess({ parentPid, intervalMs, maxRssBytes }: WatchdogData): void {
  setInterval(() => {
    const isTooLarge = maxRssBytes !== undefined && process.memoryUsage.rss() > maxRssBytes
    if (isTooLarge || process.ppid !== parentPid) process.kill(process.pid, 'SIGKILL')
  }, intervalMs)
}
