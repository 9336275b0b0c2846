export const resourceKinds = ['milliCpu', 'memoryMib', 'gpu'] as const
export type ResourceKind = (typeof resourceKinds)[number]

/** All amounts are whole numbers, so that ten tenths of a processor add up to exactly one. */
export type Amounts = Readonly<Record<ResourceKind, number>>

/** What an operator asks for, or what a worker has in all. */
export interface Resources extends Amounts {
  readonly labels: Readonly<Record<string, string>>
}

export const noResources: Resources = { milliCpu: 0, memoryMib: 0, gpu: 0, labels: {} }

/** What an operator needs of its worker. The resources of a `dc` operator size its job instead. */
export const workerDemandOf = (operator: {
  readonly executor: string
  readonly resources?: Resources | undefined
}): Resources | undefined => (operator.executor === 'dc' ? undefined : operator.resources)

export const fitsInto = (demand: Amounts, room: Amounts): boolean =>
  resourceKinds.every((kind) => demand[kind] <= room[kind])

/** What is left of the room. No amount falls below zero. */
export const roomAfter = (room: Amounts, demand: Amounts): Amounts => ({
  milliCpu: Math.max(0, room.milliCpu - demand.milliCpu),
  memoryMib: Math.max(0, room.memoryMib - demand.memoryMib),
  gpu: Math.max(0, room.gpu - demand.gpu),
})

/** The parts of a demand that a worker cannot meet even when it is idle. */
export interface Shortfall {
  readonly kinds: readonly ResourceKind[]
  readonly labels: readonly string[]
}

export const shortfallOf = (demand: Resources, capacity: Resources): Shortfall => ({
  kinds: resourceKinds.filter((kind) => demand[kind] > capacity[kind]),
  labels: Object.keys(demand.labels).filter((name) => demand.labels[name] !== capacity.labels[name]),
})

/** How many such demands an idle worker can meet at once. Labels are not used up, so it may be Infinity. */
export function timesItFits(demand: Resources, capacity: Resources | null): number {
  if (capacity === null || shortfallOf(demand, capacity).labels.length > 0) return 0
  const asked = resourceKinds.filter((kind) => demand[kind] > 0)
  return Math.floor(Math.min(...asked.map((kind) => capacity[kind] / demand[kind])))
}

/**
 * Goes through the line of a worker and tells which demands have room, and what room is left behind them. The first one
 * without room keeps its amounts from those behind it, so a stream of small operators cannot starve a large one.
 */
export function shareOutRoom<T extends { readonly demand: Amounts }>(
  free: Amounts,
  line: Iterable<T>,
): { readonly admitted: readonly T[]; readonly room: Amounts } {
  const admitted: T[] = []
  let room = free
  let isOneBlocked = false
  for (const entry of line) {
    const fits = fitsInto(entry.demand, room)
    if (fits || !isOneBlocked) room = roomAfter(room, entry.demand)
    if (fits) admitted.push(entry)
    else isOneBlocked = true
  }
  return { admitted, room }
}
