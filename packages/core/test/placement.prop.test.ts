import fc from 'fast-check'
import { expect, test } from 'vitest'
import { chooseWorker, localityWaitMs, noResources, resourceKinds, shareOutRoom } from '../src/index.ts'
import type { Amounts, Candidate, PlacementRequest, WorkerChoice } from '../src/index.ts'

const runs = { seed: 24, numRuns: 600 }
const amounts = (max: number) => ({ milliCpu: fc.nat(max), memoryMib: fc.nat(max), gpu: fc.nat(max) })
const labels = fc.constantFrom<Record<string, string>>({}, {}, { disk: 'ssd' }, { disk: 'hdd' })
const home = { worker: 'w0', host: 'a', zone: 'east' }
const aFleet: fc.Arbitrary<Candidate[]> = fc
  .array(
    fc.record({
      host: fc.constantFrom('a', 'b', 'c'),
      zone: fc.constantFrom('east', 'west', null),
      capacity: fc.option(fc.record({ ...amounts(8), labels })),
      room: fc.record(amounts(4)),
      freeSlots: fc.nat(2),
      hasLine: fc.boolean(),
    }),
    { maxLength: 6 },
  )
  .map((workers) => workers.map((worker, index) => ({ worker: `w${index}`, ...worker })))
const aRequest: fc.Arbitrary<PlacementRequest> = fc.record({
  demand: fc.option(fc.record({ ...amounts(2), labels }), { freq: 2 }),
  home: fc.option(fc.constant(home)),
  levelWaitMs: fc.constant(100),
  waitedMs: fc.nat(300),
  declines: fc.nat(5),
})

const within = (demand: Amounts, room: Amounts) => resourceKinds.every((kind) => demand[kind] <= room[kind])
const far = ({ worker, host, zone }: Candidate) =>
  host === 'a' ? Number(worker !== 'w0') : zone === 'east' ? 2 : 3

interface Case extends PlacementRequest {
  readonly choice: WorkerChoice
  readonly chosen: Candidate | undefined
  readonly able: Candidate[]
  readonly free: Candidate[]
}

function always(check: (found: Case) => void): void {
  const property = fc.property(aRequest, aFleet, (request, fleet) => {
    const { demand } = request
    const able = fleet.filter(
      ({ capacity }) =>
        demand === null ||
        (capacity !== null &&
          within(demand, capacity) &&
          [undefined, capacity.labels['disk']].includes(demand.labels['disk'])),
    )
    const free = able.filter(({ freeSlots, room }) => freeSlots > 0 && within(demand ?? noResources, room))
    const choice = chooseWorker(request, fleet)
    const chosen = fleet.find(({ worker }) => choice.kind === 'assigned' && worker === choice.worker)
    check({ ...request, choice, chosen, able, free })
  })
  fc.assert(property, runs)
}

test('an operator goes only to a worker that has what it asks for, and fits nowhere exactly if none has', () =>
  always(({ demand, choice, chosen, able }) => {
    expect(choice.kind === 'fits_nowhere').toBe(demand !== null && able.length === 0)
    if (demand !== null) expect(choice.kind).not.toBe('shared')
    if (choice.kind === 'assigned') expect(able).toContain(chosen)
  }))

test('no free worker is nearer to the data than the chosen one', () =>
  always(({ home, chosen, free }) => {
    if (home && chosen) expect(free.filter((other) => far(other) < far(chosen))).toEqual([])
  }))

test('within the first wait an operator stays on the host of its data, if a worker there can have it', () =>
  always(({ home, waitedMs, chosen, able }) => {
    if (home && waitedMs < 100 && able.some(({ host, hasLine }) => host === 'a' && !hasLine))
      expect(chosen?.host).toBe('a')
  }))

test('a worker with room is left idle for the waits of locality at most', () =>
  always(({ choice, free, waitedMs }) => {
    if (free.length > 0) expect(['assigned', 'shared']).toContain(choice.kind)
    if (free.length > 0 && choice.kind === 'assigned' && choice.isInLine)
      expect(waitedMs + choice.waitMs).toBeLessThanOrEqual(200)
  }))

test('a second operator of a kind never waits at a busy worker', () =>
  always(({ chosen, free }) => {
    if (chosen?.hasLine) expect(free).toContain(chosen)
  }))

test('an operator moves from the host to the zone to the shared queue as it waits', () => {
  const idle = { capacity: null, room: noResources, freeSlots: 1, hasLine: false, zone: 'east' }
  const fleet = [
    { ...idle, ...home, freeSlots: 0 },
    { ...idle, worker: 'w1', host: 'b' },
  ]
  const after = (waitedMs: number) =>
    chooseWorker({ demand: null, home, levelWaitMs: 100, waitedMs, declines: 0 }, fleet)
  expect([30, 100, 200].map(after)).toMatchObject([
    { level: 'process', waitMs: 70 },
    { level: 'zone' },
    { kind: 'shared' },
  ])
})

test('a line never gets more than is free, and those who pass the first that waits leave it its share', () => {
  const aLine = fc.array(fc.record({ demand: fc.record(amounts(3)) }))
  const property = fc.property(fc.record(amounts(8)), aLine, (free, line) => {
    const { admitted } = shareOutRoom(free, line)
    const first = line.findIndex((entry) => !admitted.includes(entry))
    if (first === 0) expect(within(line[0]!.demand, free)).toBe(false)
    for (const kind of resourceKinds) {
      const used = admitted.reduce((sum, { demand }) => sum + demand[kind], 0)
      const isPassed = first >= 0 && admitted.slice(first).some(({ demand }) => demand[kind] > 0)
      expect(used + (isPassed ? line[first]!.demand[kind] : 0)).toBeLessThanOrEqual(free[kind])
    }
  })
  fc.assert(property, runs)
})

test.each([
  [2e8, null, 2_000],
  [2e8, 5_000, 500],
  [2e8, 50, 100],
  [1e11, 3_600_000, 3_000],
])('%d bytes and a usual duration of %s ms are worth a wait of %d ms', (bytes, usualMs, waitMs) => {
  expect(localityWaitMs(bytes, usualMs)).toBe(waitMs)
})
