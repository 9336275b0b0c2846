import { z } from 'zod'

/** A worker prints its clocks when it reaches a marker task, so no result has to travel back. */
export const markSchema = z.object({ atMs: z.number(), cpuUs: z.number() })
export type Mark = z.output<typeof markSchema>

export function printMark(): null {
  const { user, system } = process.cpuUsage()
  console.log(JSON.stringify({ atMs: Date.now(), cpuUs: user + system } satisfies Mark))
  return null
}
