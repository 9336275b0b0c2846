/** What a process and its descendants use of the machine. Linux only. */
import { setTimeout as sleep } from 'node:timers/promises'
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

/** The processor time at which the tree went idle. The wait that shows this is not included. */
export async function settledCpuSeconds(root: number): Promise<number> {
  for (;;) {
    const before = treeCpuSeconds(root)
    await sleep(1_000)
    if (treeCpuSeconds(root) - before < 0.08) return before
  }
}

/** Runs the work and adds the peak memory of the platform's own process and of its largest descendant. */
export async function withPeaks<T extends object>(root: number, work: () => Promise<T>) {
  let pythonMib = 0
  const readMarks = (): number => (pythonMib = Math.max(pythonMib, peaksMib(root).descendant))
  // A process that the pool replaces takes its mark with it, so the marks are read all along.
  const timer = setInterval(readMarks, 200)
  try {
    return { ...(await work()), node_peak_mib: peaksMib(root).root, python_peak_mib: readMarks() }
  } finally {
    clearInterval(timer)
  }
}
