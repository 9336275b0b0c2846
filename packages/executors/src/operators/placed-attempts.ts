import { noResources, roomAfter, shareOutRoom, timesItFits } from '@celeriac/core'
import type { Amounts, Clock, Instant, ResourceGrant, Resources } from '@celeriac/core'
import { RecentMap } from '@celeriac/runtime'
import type { RunningAttempt } from './running-attempt.ts'

/** What a worker declares. Its GPUs are named as `CUDA_VISIBLE_DEVICES` names them. */
export interface WorkerResources extends Omit<Resources, 'gpu'> {
  readonly gpus: readonly string[]
}

/** The slots of one executor. */
export interface Slots {
  readonly executor: string
  /** How many attempts could start at this moment. */
  readonly vacancies: number
  begin(running: RunningAttempt): void
  /** The attempt has waited as long as it may. */
  decline(running: RunningAttempt): void
}

interface Place {
  readonly running: RunningAttempt
  readonly slots: Slots
  readonly demand: Amounts
}

/** An attempt that was declined keeps its place in line this long, since its engine will probably assign it again. */
const placeKeptMs = 250
/** The slot that a placed attempt leaves is open to the shared queue this long, so that neither starves the other. */
const sharedTurnMs = 25
/** The next owner of a run may place an attempt before it has read its result, and must then find this worker. */
const endsListed = { most: 64, forMs: 5_000 }

/**
 * The placed attempts of one worker, over all its executors. Only this class hands out the worker's resources, so
 * engines that act on stale offers can make an attempt wait, but never overcommit the worker.
 */
export class PlacedAttempts {
  readonly capacity: Resources | null
  readonly #gpus: readonly string[]
  readonly #connections: readonly string[]
  readonly #clock: Clock
  readonly #onChange: () => void
  readonly #line = new Map<string, Place>()
  readonly #started = new Map<RunningAttempt, Place & Pick<ResourceGrant, 'gpus'>>()
  readonly #endedAt = new RecentMap<string, Instant>(endsListed.most)
  readonly #sharedTurns = new Set<Slots>()

  constructor(
    resources: WorkerResources | null,
    clock: Clock,
    onChange: () => void,
    connections: readonly string[] = [],
  ) {
    this.#connections = connections
    this.#gpus = resources?.gpus ?? []
    this.capacity = resources === null ? null : { gpu: this.#gpus.length, ...resources }
    this.#clock = clock
    this.#onChange = onChange
  }

  get waiting(): readonly Place[] {
    return [...this.#line.values()].filter(({ running }) => running.isWaiting)
  }

  get attemptIds(): string[] {
    const since = this.#clock.now() - endsListed.forMs
    const ended = [...this.#endedAt].filter(([, at]) => at > since).map(([id]) => id)
    return [...this.#started.values(), ...this.waiting].map(({ running }) => running.id).concat(ended)
  }

  /** What a further attempt could have at once. */
  get room(): Amounts {
    return shareOutRoom(this.#unused(), this.waiting).room
  }

  /** The attempt starts as soon as it has a slot and its resources, and is declined if that takes longer than `waitMs`. */
  add(running: RunningAttempt, slots: Slots, waitMs: number): void {
    const demand = this.capacity === null ? noResources : (running.attempt.resources ?? noResources)
    const place = { running, slots, demand }
    // An assignment may be meant for an earlier worker of the same name, which had other connections.
    const isConnected = (running.attempt.connectionNames ?? []).every((name) =>
      this.#connections.includes(name),
    )
    if (isConnected && timesItFits(demand, this.capacity ?? noResources) > 0)
      this.#line.set(running.id, place)
    const cancel = this.#clock.after(waitMs, () => slots.decline(running))
    running.cancelTimer = () => {
      cancel()
      if (this.#line.get(running.id) === place) this.#clock.after(placeKeptMs, () => this.#giveUp(place))
    }
    this.pump()
    this.#onChange()
  }

  /** Frees what the attempt had. Its owner pumps once the slot is free, too. */
  release(running: RunningAttempt): void {
    const slots = this.#started.get(running)?.slots
    if (slots === undefined) return
    this.#started.delete(running)
    this.#endedAt.set(running.id, this.#clock.now())
    this.#onChange()
    if (this.#sharedTurns.has(slots)) return
    this.#sharedTurns.add(slots)
    this.#clock.after(sharedTurnMs, () => {
      this.#sharedTurns.delete(slots)
      this.pump()
    })
  }

  pump(): void {
    if (this.#line.size === 0) return
    for (const place of shareOutRoom(this.#unused(), this.#line.values()).admitted) {
      const { running, slots } = place
      if (running.isWaiting && slots.vacancies > Number(this.#sharedTurns.has(slots))) this.#start(place)
    }
  }

  #start({ running, slots, demand }: Place): void {
    const taken = new Set([...this.#started.values()].flatMap(({ gpus }) => gpus))
    const gpus = this.#gpus.filter((gpu) => !taken.has(gpu)).slice(0, demand.gpu)
    this.#line.delete(running.id)
    this.#started.set(running, { running, slots, demand, gpus })
    running.cancelTimer?.()
    running.place(demand === noResources ? null : { milliCpu: demand.milliCpu, gpus })
    slots.begin(running)
    this.#onChange()
  }

  #giveUp(place: Place): void {
    if (this.#line.get(place.running.id) !== place) return
    this.#line.delete(place.running.id)
    this.pump()
  }

  #unused(): Amounts {
    let room: Amounts = this.capacity ?? noResources
    for (const { demand } of this.#started.values()) room = roomAfter(room, demand)
    return room
  }
}
