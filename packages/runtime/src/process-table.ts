import { readdir, readFile } from 'node:fs/promises'

/** Resolves with null when the process has ended. */
async function parentOf(pid: string): Promise<number | null> {
  const stat = await readFile(`/proc/${pid}/stat`, 'latin1').catch(() => null)
  // The name of the program stands in brackets, and may hold anything.
  return stat === null ? null : Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1])
}

/** The ids of a process and of all its descendants, parents first. Rejects on a system without /proc. */
export async function processTree(rootPid: number): Promise<readonly number[]> {
  const childrenOf = new Map<number, number[]>()
  // One file is read at a time, so that the other users of Node's few I/O threads do not wait.
  for (const name of await readdir('/proc')) {
    const parentPid = /^\d+$/.test(name) ? await parentOf(name) : null
    if (parentPid === null) continue
    const siblings = childrenOf.get(parentPid) ?? []
    siblings.push(Number(name))
    childrenOf.set(parentPid, siblings)
  }
  const tree = new Set([rootPid])
  for (const pid of tree) for (const child of childrenOf.get(pid) ?? []) tree.add(child)
  return [...tree]
}

/**
 * The memory of a process and its descendants. It sums proportional set sizes, because the resident sizes of forked
 * processes would count the libraries that they share once for each.
 */
export async function treeMemoryBytes(rootPid: number): Promise<number> {
  let kib = 0
  for (const pid of await processTree(rootPid)) {
    // Old kernels lack the first file, and a process that has just ended lacks both.
    const text = await readFile(`/proc/${pid}/smaps_rollup`, 'latin1')
      .catch(() => readFile(`/proc/${pid}/status`, 'latin1'))
      .catch(() => '')
    kib += Number(/^(?:Pss|VmRSS):\s+(\d+)/m.exec(text)?.[1] ?? 0)
  }
  return kib * 1_024
}
