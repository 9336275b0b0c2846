/** What a process and its descendants use of the machine. Linux only. */
import { readProc, treeOf } from '../predict/process-memory.ts'

const ticksPerSecond = 100

/** User and system time so far, including that of descendants which have ended. */
export function treeCpuSeconds(root: number): number {
  const ticks = treeOf(root).flatMap((pid) => {
    const stat = readProc(`/proc/${pid}/stat`)
    return stat
      .slice(stat.lastIndexOf(')') + 2)
      .split(' ')
      .slice(11, 15)
  })
  return ticks.reduce((sum, each) => sum + Number(each), 0) / ticksPerSecond
}

/** The greatest resident memory in MiB that a living process has had, by the kernel's own high-water mark. */
export function peaksMib(root: number): { readonly root: number; readonly descendant: number } {
  const [own = 0, ...others] = treeOf(root).map((pid) =>
    Math.round(Number(/VmHWM:\s+(\d+)/.exec(readProc(`/proc/${pid}/status`))?.[1] ?? 0) / 1_024),
  )
  return { root: own, descendant: Math.max(0, ...others) }
}
