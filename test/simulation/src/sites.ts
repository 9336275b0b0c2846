import { noResources, type HeldCopy, type Resources } from '@celeriac/core'
import type { TaskWorkerOptions } from '@celeriac/tasks'
import type { Execution } from './executions.ts'
import { Random } from './random.ts'
import type { Workload } from './workload.ts'

type PlacementOptions = NonNullable<TaskWorkerOptions['placement']>

const large = { milliCpu: 2_000, memoryMib: 4_096, gpus: ['0', '1'], labels: { disk: 'ssd' } }
const small = { milliCpu: 1_000, memoryMib: 1_024, gpus: [], labels: {} }
const demands: readonly Resources[] = [
  { ...noResources, milliCpu: 500, memoryMib: 512 },
  { ...noResources, milliCpu: 2_000 },
  { ...noResources, gpu: 1 },
  { ...noResources, gpu: 2, memoryMib: 2_048 },
  { ...noResources, labels: { disk: 'ssd' } },
]

/** In one seed of three, workers have hosts, zones and resources, their outputs are held, and operators ask for resources. */
export class Sites {
  readonly #random: Random
  readonly #byMachine = new Map<string, PlacementOptions>()

  constructor(seed: number, isWanted: boolean) {
    const random = (this.#random = new Random(seed, 24))
    if (!isWanted || !random.chance(1 / 3)) return
    // Every demand fits on the first worker, so every run can end.
    this.#byMachine.set('worker1', { host: 'a', zone: 'east', resources: large })
    for (const machine of ['worker2', 'worker3']) {
      const host = random.pick(['a', 'b', 'c'])
      const resources = random.pick([large, small, null])
      if (random.chance(0.8))
        this.#byMachine.set(machine, { host, zone: host === 'c' ? 'west' : 'east', resources })
    }
  }

  placementOf(machine: string): Pick<TaskWorkerOptions, 'placement'> {
    const placement = this.#byMachine.get(machine)
    return placement === undefined ? {} : { placement }
  }

  heldBy(machine: string, worker: string): { readonly held?: HeldCopy } {
    const site = this.#byMachine.get(machine)
    if (site === undefined) return {}
    return { held: { worker, host: site.host, zone: site.zone, bytes: this.#random.pick([2e6, 5e7, 1e9]) } }
  }

  withDemands(workload: Workload): Workload {
    if (this.#byMachine.size === 0) return workload
    const runs = workload.runs.map((run) => {
      const operators = run.plan.operators.map((operator) =>
        this.#random.chance(0.4) && operator.executor !== 'engine'
          ? { ...operator, resources: this.#random.pick(demands) }
          : operator,
      )
      return { ...run, plan: { ...run.plan, operators } }
    })
    return { ...workload, runs }
  }

  /** Whether what runs in the process asks for more than its worker has declared, or shares a GPU. */
  isOvercommitted(process: string, running: readonly Execution[]): boolean {
    const has = this.#byMachine.get(process.split('.')[0] ?? '')?.resources
    if (!has) return false
    const attempts = running.filter((each) => each.process === process).map(({ attempt }) => attempt)
    const sum = (kind: 'milliCpu' | 'memoryMib' | 'gpu'): number =>
      attempts.reduce((total, { resources }) => total + (resources?.[kind] ?? 0), 0)
    return (
      sum('milliCpu') > has.milliCpu ||
      sum('memoryMib') > has.memoryMib ||
      sum('gpu') !== new Set(attempts.flatMap(({ grant }) => grant?.gpus ?? [])).size ||
      attempts.some(({ resources }) => resources?.labels['disk'] !== undefined && has !== large)
    )
  }
}
