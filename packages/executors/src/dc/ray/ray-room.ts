import { z } from 'zod'
import type { PlatformHttp } from '../platform-http.ts'
import { counted } from '../spark/cluster-room.ts'

/** Cores, GPUs and bytes of memory, under Ray's names. */
export interface RayResources {
  readonly CPU: number
  readonly GPU: number
  readonly memory: number
}

export interface RayMachine {
  readonly total: RayResources
  readonly free: RayResources
}

const amount = z.number().default(0)
const nodeSchema = z.object({
  node_id: z.string(),
  resources_total: z.object({ CPU: amount, GPU: amount, memory: amount }),
})
const nodesSchema = z.object({ data: z.object({ result: z.object({ result: z.array(nodeSchema) }) }) })

const usedAndTotal = z.tuple([z.number(), z.number()]).default([0, 0])
const usageByNode = z
  .record(z.string(), z.object({ CPU: usedAndTotal, GPU: usedAndTotal, memory: usedAndTotal }))
  .nullish()
/** The second version of Ray's autoscaler writes no such report. Machines then count as idle. */
const usageSchema = z.object({
  data: z.object({
    clusterStatus: z.object({ loadMetricsReport: z.object({ usageByNode }).nullish() }).nullish(),
  }),
})

const aliveNodes = '/api/v0/nodes?limit=10000&filter_keys=state&filter_predicates=%3D&filter_values=ALIVE'

/** The machines that are alive. What is free on them is some seconds old. */
export async function readMachines(http: Pick<PlatformHttp, 'call'>): Promise<readonly RayMachine[]> {
  const nodes = (await http.call('GET', aliveNodes)).json(nodesSchema).data.result.result
  const { clusterStatus } = (await http.call('GET', '/api/cluster_status')).json(usageSchema).data
  return nodes.map(({ node_id: id, resources_total: total }) => {
    const used = clusterStatus?.loadMetricsReport?.usageByNode?.[id]
    const taken = { CPU: used?.CPU[0] ?? 0, GPU: used?.GPU[0] ?? 0, memory: used?.memory[0] ?? 0 }
    return { total, free: subtract(total, taken) }
  })
}

const subtract = (has: RayResources, job: RayResources): RayResources => ({
  CPU: has.CPU - job.CPU,
  GPU: has.GPU - job.GPU,
  memory: has.memory - job.memory,
})

/** Ray counts in ten-thousandths, so ten tenths of a core fit into one. */
const holds = (has: RayResources, job: RayResources): boolean =>
  Object.values(subtract(has, job)).every((left) => left > -0.00005)

/** Whether a job fits beside others. It is one process, so it cannot add up what several machines have left. */
export function fits(
  job: RayResources,
  machines: readonly RayResources[],
  others: Iterable<RayResources> = [],
): boolean {
  // Ray does not say where the others run. It keeps jobs without GPUs off machines with them where it can.
  const left = machines.toSorted((a, b) => a.GPU - b.GPU)
  for (const other of others) {
    const index = left.findIndex((has) => holds(has, other))
    const has = left[index]
    if (has !== undefined) left[index] = subtract(has, other)
  }
  return left.some((has) => holds(has, job))
}

export const inWords = ({ CPU, GPU, memory }: RayResources): string =>
  [counted(CPU, 'core'), GPU > 0 && counted(GPU, 'GPU'), memory > 0 && `${Math.floor(memory / 2 ** 20)} MiB`]
    .filter(Boolean)
    .join(' and ')
