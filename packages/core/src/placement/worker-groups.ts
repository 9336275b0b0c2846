import { noResources, timesItFits, type Resources } from './resources.ts'

/** Identical workers that are started on demand. The scheduler knows of them even while none is running. */
export interface WorkerGroup {
  readonly name: string
  readonly executors: readonly string[]
  /** The slots of one worker. */
  readonly concurrency: number
  /** The resources that one worker declares. */
  readonly capacity: Resources
  readonly connections: readonly string[]
}

/** Operators with the same requirements form a resource class. */
export interface Requirements {
  readonly executor: string
  readonly resources: Resources | undefined
  readonly connections: readonly string[]
}

export interface GroupChoice {
  readonly group: WorkerGroup
  /** How many such operators one of its workers runs at a time. */
  readonly perWorker: number
}

const labelCount = ({ capacity }: WorkerGroup): number => Object.keys(capacity.labels).length

const compareByCost = (a: WorkerGroup, b: WorkerGroup): number =>
  a.capacity.gpu - b.capacity.gpu ||
  labelCount(a) - labelCount(b) ||
  a.connections.length - b.connections.length ||
  a.capacity.memoryMib - b.capacity.memoryMib ||
  a.capacity.milliCpu - b.capacity.milliCpu ||
  (a.name < b.name ? -1 : 1)

/** Chooses the cheapest group that can run the operator, so that ordinary work never starts a GPU machine. */
export function chooseGroup(
  { executor, resources = noResources, connections }: Requirements,
  groups: readonly WorkerGroup[],
): GroupChoice | null {
  for (const group of groups.toSorted(compareByCost)) {
    if (!group.executors.includes(executor)) continue
    if (!connections.every((name) => group.connections.includes(name))) continue
    const perWorker = Math.min(group.concurrency, timesItFits(resources, group.capacity))
    if (perWorker > 0) return { group, perWorker }
  }
  return null
}
