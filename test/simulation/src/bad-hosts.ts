import { noResources, type OutgoingMessage, type PlanOperator } from '@celeriac/core'
import type { TaskWorkerOptions } from '@celeriac/tasks'
import { Random } from './random.ts'
import type { FaultKind, Weather } from './weather.ts'
import type { Workload } from './workload.ts'
import type { World } from './world.ts'

/** The order decides which story a seed gets, and the tests name seeds. */
const stories = [
  'the bad host is repaired',
  'two bad workers on one host',
  'two bad hosts',
  'one bad host',
  'one bad host',
  'only the bad worker has a label',
  'the sound worker leaves',
  'broken code',
] as const
type Story = (typeof stories)[number]

const schedulerFaults: readonly FaultKind[] = [
  'crash',
  'stop',
  'freeze',
  'cut',
  'database_cut',
  'repartition',
]
const labels = { licence: 'solver' }
/** The first term is over by then, and a second one has not begun. */
const afterTermMs = 170_000
const leavesAtMs = 45_000
/** This is far less than the term of a worker that is set aside. */
const reactionMs = 30_000

/** One seed in twelve has bad hosts. The stories take turns. */
export function drawBadHosts(seed: number): BadHosts | null {
  const place = [7, 10].indexOf(seed % 24)
  const story = stories[(2 * Math.floor(seed / 24) + place) % stories.length]
  return place === -1 || story === undefined ? null : new BadHosts(seed, story)
}

/** Three workers, of which some fail operators at once. Nothing else fails an operator, and faults hit only schedulers. */
export class BadHosts {
  readonly story: Story
  readonly #random: Random
  readonly #bad: readonly string[]
  readonly #setAside = new Set<string>()
  #wasAnySetAside = false

  constructor(seed: number, story: Story) {
    this.story = story
    this.#random = new Random(seed, 41)
    const hasTwo = story.startsWith('two') || story === 'the sound worker leaves'
    this.#bad = story === 'broken code' ? [] : hasTwo ? ['worker2', 'worker3'] : ['worker3']
  }

  /** Keeps the faults that leave the sound workers reachable. */
  temper(weather: Weather): Weather {
    const faults = new Map([...weather.faults].filter(([kind]) => schedulerFaults.includes(kind)))
    return { ...weather, faults, poisonChance: 0, broadcastLossChance: 0, rejectChance: 0 }
  }

  placementOf(machine: string): Pick<TaskWorkerOptions, 'placement'> {
    const isBad = this.#bad.includes(machine)
    const host = isBad && this.story === 'two bad workers on one host' ? 'shared' : machine
    const hasLabel = isBad && this.story === 'only the bad worker has a label'
    const resources = hasLabel ? { milliCpu: 1_000, memoryMib: 1_024, gpus: [], labels } : null
    return { placement: { host, zone: null, resources } }
  }

  fails(machine: string, operatorId: string): boolean {
    if (operatorId.startsWith('repaired')) return false
    return operatorId.startsWith('broken') || (this.#bad.includes(machine) && operatorId !== 'labelled')
  }

  /** A wide run keeps the sound workers busy. Its operators have one retry for each bad host. */
  drawWorkload(): Workload {
    const { story } = this
    const max = story === 'two bad hosts' || story === 'the sound worker leaves' ? 2 : 1
    const ids = Array.from({ length: 18 + this.#random.below(8) }, (_, index) =>
      story === 'broken code' && this.#random.chance(0.7) ? `broken-${index}` : `op-${index}`,
    )
    const toOperator = (id: string, ordinal: number): PlanOperator => ({
      ordinal,
      id,
      algoName: 'algo_local_pass_through',
      executor: 'local',
      params: {},
      inputs: [],
      upstream: [],
      downstream: [],
      triggerRule: 'all_success',
      retry: { max, backoffMs: 200, backoffMaxMs: 2_000, jitter: true },
      timeoutMs: null,
      ...(id === 'labelled' && { resources: { ...noResources, labels } }),
    })
    const usual = { isAnnounced: true, cancelAtMs: null, rerun: null }
    const later = story === 'only the bad worker has a label' ? ['labelled'] : ['op-0', 'op-1', 'op-2']
    return {
      runs: [
        { ...usual, atMs: 5_000, plan: { operators: ids.map(toOperator) } },
        { ...usual, atMs: leavesAtMs, plan: { operators: later.map(toOperator) } },
        ...(story === 'the bad host is repaired'
          ? [
              {
                ...usual,
                atMs: afterTermMs,
                plan: { operators: ids.map((id) => `repaired-${id}`).map(toOperator) },
              },
            ]
          : []),
      ],
    }
  }

  start(world: World): void {
    const { loop, watch, workers, executions } = world
    world.tell(() => `bad hosts: ${this.story}`)
    watch.onBroadcast = (message) => this.#onBroadcast(message, world)
    if (this.story === 'the sound worker leaves')
      loop.after(leavesAtMs, null, 'the sound worker leaves', () => workers[0]?.crash(2 * reactionMs))
    loop.after(leavesAtMs + reactionMs, null, 'work must have found a worker', () => {
      if (this.story === 'the sound worker leaves' && this.#setAside.size === 2)
        watch.fail('last_worker_stays', 'every live worker is set aside')
      const hasRun = executions.all.some(({ attempt }) => attempt.operatorId === 'labelled')
      if (this.story === 'only the bad worker has a label' && !hasRun)
        watch.fail('last_worker_stays', 'an operator waits for the only worker that fits it')
    })
  }

  judgeEnd({ database, watch, weather, executions }: World): void {
    if (this.story === 'broken code' || this.story === 'the sound worker leaves') return
    for (const { name, head } of database.runs.values())
      if (head.state === 'failed') watch.fail('bad_hosts_avoided', `${name} failed, with ${this.story}`)
    const isBack = executions.all.some(
      ({ process, end }) => process.startsWith('worker3') && end === 'succeeded',
    )
    if (this.story === 'the bad host is repaired' && !isBack)
      watch.fail('sound_workers_stay', 'a repaired worker is not tried again')
    // A scheduler that crashes forgets its evidence.
    if (weather.faults.size > 0) return
    const failures = executions.all.filter(({ end }) => end === 'failed').length
    if (failures >= 12 && !this.#wasAnySetAside)
      watch.fail('bad_hosts_avoided', `no worker was set aside after ${failures} failures`)
  }

  #onBroadcast({ routingKey, body }: OutgoingMessage, { watch }: World): void {
    if (routingKey !== 'worker.heartbeat') return
    const event = JSON.parse(new TextDecoder().decode(body)) as { hostname: string; set_aside?: boolean }
    const [machine = ''] = event.hostname.split(/[.@]/)
    if (event.set_aside !== true) return void this.#setAside.delete(machine)
    this.#setAside.add(machine)
    this.#wasAnySetAside = true
    if (!this.#bad.includes(machine)) watch.fail('sound_workers_stay', `${machine} is set aside`)
  }
}
