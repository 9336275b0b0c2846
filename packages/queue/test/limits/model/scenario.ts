/** Draws the tasks and the steps of one scenario from a seed. Times are seconds, as in the options. */

export interface TaskSpec {
  readonly name: string
  readonly concurrency?: { perKey: boolean; max: number; name?: string; ordered?: true }
  readonly rate?: { perKey: boolean; limit: number; name?: string }
  readonly unique?: { for: number }
  readonly debounce?: { wait: number; maxWait?: number }
}

export interface CallSpec {
  readonly task: string
  readonly key: string
  /** Higher is more urgent, whatever numbers the broker uses. */
  readonly urgency: number
  /** The handler asks for this many retries before its last attempt. */
  readonly retries: number
  readonly fails: boolean
  /** The handler waits until a step releases it. */
  readonly isGated: boolean
  /** Its caller does not know the declaration of the task. */
  readonly isUndeclared?: boolean
  /** It takes the task id of the latest call that has ended, or of the call before it. */
  readonly reuses?: 'ended' | 'previous'
  /** The worker that receives it stands still for this long. */
  readonly freezes?: number
}

/** `pick` chooses among the runs, calls or workers that there are when the step is taken. */
export type Step = (
  | { readonly do: 'call'; readonly calls: readonly CallSpec[]; readonly gap: number }
  | { readonly do: 'release' | 'revoke' | 'call from handler'; readonly pick: number }
  | { readonly do: 'stop' | 'abort' | 'kill'; readonly pick: number }
  | { readonly do: 'pause'; readonly seconds: number }
  | { readonly do: 'start' | 'fill' | 'unfill' | 'wipe' }
) & {
  /** The next step follows at once, while the workers still react to this one. */
  readonly isHasty?: boolean
}

export interface Scenario {
  readonly seed: number
  readonly broker: 'Redis' | 'RabbitMQ'
  readonly slots: number
  readonly maxWorkers: number
  /** Every worker also declares a task that is due each second. */
  readonly hasSchedule: boolean
  readonly tasks: readonly TaskSpec[]
  readonly steps: readonly Step[]
}

export interface Abilities {
  readonly broker: Scenario['broker']
  readonly hasWorkers: boolean
  readonly canWipe: boolean
}

export const filler: CallSpec = {
  task: 'plain',
  key: '-',
  urgency: 0,
  retries: 0,
  fails: false,
  isGated: true,
}
export const retryDelay = 0.1

/** Mulberry32. */
export function createDice(seed: number) {
  let state = Math.imul(seed, 0x9e3779b1)
  const next = (): number => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32
  }
  const below = (count: number): number => Math.floor(next() * count)
  return {
    below,
    chance: (share: number): boolean => next() < share,
    oneOf: <const Item>(...items: readonly Item[]): Item => items[below(items.length)],
  }
}
type Dice = ReturnType<typeof createDice>

const themes = ['concurrency', 'unique', 'ordered', 'debounce', 'rate', 'shared'] as const

/** Consecutive seeds go through the themes, so that a few seeds cover every option. */
function drawTasks({ chance, oneOf }: Dice, seed: number, { broker }: Abilities): TaskSpec[] {
  const concurrency = () => ({ perKey: chance(0.7), max: oneOf(1, 1, 2, 3) })
  const rate = () => ({ perKey: chance(0.5), limit: oneOf(8, 20) })
  const maybeRate = () => (chance(0.25) ? { rate: rate() } : {})
  const maybeBoth = () => ({ ...(chance(0.3) ? { concurrency: concurrency() } : {}), ...maybeRate() })
  const shared = { concurrency: { ...concurrency(), name: 'pool' }, rate: { ...rate(), name: 'api' } }
  const draw = (theme: (typeof themes)[number]): Omit<TaskSpec, 'name'>[] => {
    if (theme === 'unique') return [{ unique: { for: oneOf(0, 0, 0.6, 3_600) }, ...maybeBoth() }]
    if (theme === 'debounce')
      return [{ debounce: { wait: 0.4, ...(chance(0.5) ? { maxWait: 0.7 } : {}) }, ...maybeBoth() }]
    if (theme === 'rate') return [{ rate: rate(), ...(chance(0.3) ? { concurrency: concurrency() } : {}) }]
    if (theme === 'shared') {
      const common = oneOf({ concurrency: shared.concurrency }, { rate: shared.rate }, shared)
      return [common, { ...maybeBoth(), ...common, ...(chance(0.25) ? { unique: { for: 0 } } : {}) }]
    }
    if (theme === 'ordered' && broker === 'Redis')
      return [{ concurrency: { perKey: chance(0.8), max: 1, ordered: true }, ...maybeRate() }]
    return [{ concurrency: concurrency(), ...maybeRate() }]
  }
  const drawn = [...draw(themes[seed % themes.length]), ...(chance(0.5) ? draw(oneOf(...themes)) : [])]
  return drawn.map((limits, index) => ({ name: `t${index}`, ...limits }))
}

function drawCalls({ below, chance, oneOf }: Dice, tasks: readonly TaskSpec[]): Step {
  const draw = () => ({ task: chance(0.4) ? tasks[0] : oneOf(...tasks), key: oneOf('a', 'a', 'a', 'b', 'c') })
  const [common, isMixed, isGated] = [draw(), chance(0.4), chance(0.7)]
  const calls = Array.from({ length: oneOf(1, 2, 3, 5, 8) }, (): CallSpec => {
    const { task, key } = isMixed ? draw() : common
    const urgency = task.concurrency?.ordered ? 0 : oneOf(0, 0, 1, 2)
    const retries = chance(0.15) ? 1 + below(2) : 0
    return { task: task.name, key, urgency, retries, fails: chance(0.12), isGated }
  })
  return { do: 'call', calls, gap: common.task.debounce ? oneOf(0, 0, 0.15) : 0 }
}

/** These dice are apart from the others, so that each seed keeps its steps. */
function varyCallers(steps: readonly Step[], { chance }: Dice): Step[] {
  const vary = (call: CallSpec): CallSpec => ({
    ...call,
    isUndeclared: chance(0.3),
    ...(chance(0.2) && { reuses: 'ended' }),
  })
  return steps.map((step) => (step.do === 'call' ? { ...step, calls: step.calls.map(vary) } : step))
}

/** A worker freezes with the first call of a burst, until before or after the burst has run. */
function drawFreezes({ oneOf }: Dice, isUndeclared: boolean): Pick<Scenario, 'tasks' | 'steps'> {
  const bursts = ['a', 'b'].map((key): Step => {
    const call = { ...filler, task: 't0', key, isGated: false, isUndeclared }
    const first = { ...call, freezes: isUndeclared ? oneOf(0.3, 0.4) : oneOf(1.5, 2) }
    return { do: 'call', calls: [first, ...Array(oneOf(1, 1, 3)).fill(call)], gap: 0 }
  })
  return {
    tasks: [{ name: 't0', debounce: { wait: 0.6 } }],
    steps: [{ do: 'start' }, { do: 'start' }, ...bursts],
  }
}

/** Calls share an id, and their worker is lost after one of them has ended. */
function drawSharedId({ oneOf, chance }: Dice): Pick<Scenario, 'tasks' | 'steps'> {
  const draw = (): CallSpec => ({ ...filler, task: 't0', fails: chance(0.3), isUndeclared: chance(0.5) })
  const later = Array.from({ length: oneOf(1, 2) }, (): CallSpec => ({ ...draw(), reuses: 'previous' }))
  return {
    tasks: [{ name: 't0', ...(chance(0.5) && { concurrency: { perKey: false, max: 2 } }) }],
    steps: [
      { do: 'start' },
      { do: 'call', calls: [draw(), ...later], gap: 0 },
      { do: 'release', pick: 0 },
      { do: oneOf('abort', 'kill'), pick: 0 },
    ],
  }
}

/** Later seeds draw short scenarios on the identity of calls. A freeze needs long leases, and so rules out kills. */
const lastGeneralSeed = 1_000

export function drawScenario(seed: number, abilities: Abilities): Scenario {
  if (seed <= lastGeneralSeed || !abilities.hasWorkers) return drawGeneralScenario(seed, abilities)
  const [dice, theme] = [createDice(seed), (seed - lastGeneralSeed) % 3]
  const drawn = theme === 0 ? drawSharedId(dice) : drawFreezes(dice, theme === 1)
  return { seed, broker: abilities.broker, slots: 4, maxWorkers: 2, hasSchedule: true, ...drawn }
}

function drawGeneralScenario(seed: number, abilities: Abilities): Scenario {
  const dice = createDice(seed)
  const { below, chance, oneOf } = dice
  const tasks = drawTasks(dice, seed, abilities)
  const [slots, maxWorkers] = [oneOf(2, 4, 8, 8), abilities.hasWorkers ? oneOf(1, 2, 2, 3) : 1]
  const mishaps: ('stop' | 'abort' | 'kill' | 'wipe')[] = []
  if (abilities.hasWorkers) mishaps.push(oneOf('stop', 'abort', 'kill'), oneOf('stop', 'kill'))
  if (abilities.canWipe && seed % 2 === 0) mishaps.push('wipe')
  const calls = (): Step => drawCalls(dice, tasks)
  const pick = (): number => below(1_000)
  const pause = (): Step => ({ do: 'pause', seconds: oneOf(0.1, 0.5, 0.8) })
  const backlog = (): Step[] => [calls(), ...(chance(0.4) ? [pause()] : []), calls()]
  const revoke = (): Step[] => (chance(0.5) ? [{ do: 'revoke', pick: pick() }] : [])

  const steps: Step[] = chance(0.5) ? [...backlog(), ...revoke()] : []
  for (let count = 0; count < maxWorkers; count++) steps.push({ do: 'start' })
  steps.push(calls())
  for (let round = 0; round < 18; round++) {
    const kind = oneOf('call', 'call', 'call', 'release', 'release', 'release', 'revoke', 'other')
    if (kind === 'call') steps.push(calls())
    else if (kind === 'revoke') steps.push({ do: 'revoke', pick: pick() })
    else if (kind === 'release')
      for (let count = oneOf(1, 2, 4); count > 0; count--) steps.push({ do: 'release', pick: pick() })
    else if (chance(0.5)) steps.push(pause())
    else
      steps.push({ do: 'fill' }, ...backlog(), ...revoke(), { do: 'release', pick: pick() }, { do: 'unfill' })
    if (tasks.some(({ unique }) => unique) && chance(0.2))
      steps.push({ do: 'call from handler', pick: pick() })
    const mishap = round % 5 === 4 ? mishaps.shift() : undefined
    if (mishap === 'wipe') steps.push(calls(), { do: 'wipe' })
    else if (mishap !== undefined)
      steps.push({ do: mishap, pick: pick() }, ...(chance(0.5) ? backlog() : []), ...revoke(), {
        do: 'start',
      })
  }
  // A wipe may lose a due time, and only even seeds have one.
  const hasSchedule = abilities.hasWorkers && seed % 2 === 1
  const hurried = steps.map((step) => (chance(0.25) ? { ...step, isHasty: true } : step))
  return {
    seed,
    broker: abilities.broker,
    slots,
    maxWorkers,
    tasks,
    hasSchedule,
    steps: varyCallers(hurried, createDice(-seed)),
  }
}
