import { createInterface } from 'node:readline'
import { z } from 'zod'
import type { PeerProcess } from './peer-process.ts'

/** A worker prints its clocks when it reaches a marker task, so no result has to travel back. */
const markSchema = z.object({ atMs: z.number(), cpuUs: z.number(), peakRssMb: z.number() })
export type Mark = z.output<typeof markSchema>

let peakRssMb = 0

/** The peak is sampled, because Linux starts a child's `maxRSS` at that of its parent. */
export function sampleMemory(): void {
  peakRssMb = Math.max(peakRssMb, process.memoryUsage.rss() / 1e6)
}

export function printMark(): null {
  const { user, system } = process.cpuUsage()
  sampleMemory()
  console.log(JSON.stringify({ atMs: Date.now(), cpuUs: user + system, peakRssMb } satisfies Mark))
  return null
}

/** Gives a function that waits for the worker's next mark. */
export function readMarks(worker: PeerProcess): () => Promise<Mark> {
  const { stdout } = worker.child
  if (stdout === null) throw new TypeError('a worker has a standard output')
  const lines = createInterface({ input: stdout })[Symbol.asyncIterator]()
  const nextMark = async (): Promise<Mark> => {
    const line = String((await worker.during(lines.next())).value)
    return line.startsWith('{"atMs"') ? markSchema.parse(JSON.parse(line)) : nextMark()
  }
  return nextMark
}
