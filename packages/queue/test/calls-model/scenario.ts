/** Draws the tasks and the steps of one scenario from a seed. Times are seconds. */
import { createDice } from '../limits/model/scenario.ts'

export type Limit = 'none' | 'concurrency' | 'rate' | 'ordered' | 'unique' | 'debounce'

export type Release = 'first' | 'added' | 'renamed' | 'declared'

export interface TaskSpec {
  readonly name: string
  readonly limit: Limit
  readonly isDurable: boolean
  readonly maxRetries: number
  readonly hasTags: boolean
  /** The step that can fail has this many retries of its own. */
  readonly stepRetries: number
}

export interface CallSpec {
  readonly task: string
  readonly key: string
  /** It fails until a `fix`. */
  readonly isBroken: boolean
  readonly hasChosenId: boolean
  /** It has this field, if its caller's release knows it. */
  readonly newField: 'modern' | 'zip' | null
  readonly workS: number
  readonly sleepS: number
}

/** `pick` chooses among the failures, calls or workers that there are when the step is taken. */
export type Step =
  | { readonly do: 'call'; readonly call: CallSpec }
  /** All workers stop, and the call is made and revoked before they start again. */
  | { readonly do: 'revoke without workers'; readonly call: CallSpec; readonly pick: number }
  | { readonly do: 'deploy'; readonly release: Release }
  | { readonly do: 'pause'; readonly seconds: number }
  | {
      readonly do: 'retry' | 'revoke' | 'revoke a retry' | 'look' | 'kill' | 'restart'
      readonly pick: number
    }
  | { readonly do: 'fix' | 'retry all' | 'retry newest first' | 'end deploy' | 'roll back' }

export interface Scenario {
  readonly tasks: readonly TaskSpec[]
  readonly workers: number
  /** A scheduled task fails at every due time until a `fix`. */
  readonly hasSchedule: boolean
  readonly steps: readonly Step[]
}

const limits: readonly Limit[] = ['none', 'debounce', 'ordered', 'unique', 'concurrency', 'rate']

/** Consecutive seeds go through the limits, with and without steps, so that a few seeds cover every option. */
export function drawScenario(seed: number): Scenario {
  const { below, chance, oneOf } = createDice(seed)
  const drawTask = (name: string, limit: Limit, isDurable: boolean): TaskSpec => ({
    name,
    limit,
    isDurable: isDurable && limit !== 'debounce',
    maxRetries: oneOf(0, 0, 1),
    hasTags: chance(0.5),
    stepRetries: oneOf(0, 0, 2),
  })
  const tasks = [
    drawTask('t0', limits[seed % 6], seed % 12 < 6),
    drawTask('t1', oneOf(...limits), chance(0.5)),
    // The deploy renames this task, so each side gets calls that it does not know.
    drawTask('before', 'none', false),
    drawTask('after', oneOf('none', 'concurrency'), chance(0.5)),
  ]
  const pause = (): Step => ({ do: 'pause', seconds: oneOf(0.5, 2, 5, 12) })
  const drawCall = (task: string, key: string, brokenShare: number): CallSpec => ({
    task,
    key,
    isBroken: chance(brokenShare),
    hasChosenId: chance(0.3),
    newField: oneOf(null, 'modern', 'zip'),
    workS: oneOf(0, 0, 1, 4),
    sleepS: oneOf(2, 8),
  })
  const calls = (): Step[] => {
    const task = oneOf('t0', 't0', 't0', 't1', 'before')
    const [key, brokenShare] = [oneOf('a', 'a', 'b'), oneOf(0, 0.5, 1)]
    return Array.from({ length: oneOf(1, 2, 3, 4) }).flatMap((): Step[] => [
      { do: 'call', call: drawCall(task, key, brokenShare) },
      ...(chance(0.5) ? [pause()] : []),
    ])
  }
  const draw = (): Step[] => {
    const kind = oneOf('call', 'call', 'call', 'pause', 'pause', 'retry', 'retry', 'revoke', 'mishap')
    const pick = below(1_000)
    if (kind === 'call') return calls()
    if (kind === 'pause') return [pause(), { do: 'look', pick }]
    if (kind === 'revoke' && chance(0.4))
      return [{ do: 'revoke without workers', call: drawCall('t0', 'a', 0), pick }]
    if (kind === 'revoke') return [{ do: 'revoke', pick }]
    if (kind === 'mishap') return [{ do: oneOf('kill', 'restart'), pick }]
    return [
      pause(),
      ...(chance(0.6) ? [{ do: 'fix' } as const] : []),
      { do: oneOf('retry', 'retry', 'retry all', 'retry newest first'), pick },
      ...(chance(0.3) ? [...(chance(0.5) ? [pause()] : []), { do: 'revoke a retry', pick } as const] : []),
    ]
  }
  const rounds = (count: number): Step[] => Array.from({ length: count }, draw).flat()
  const change = oneOf('end deploy', 'end deploy', 'end deploy', 'roll back')
  const deploy: Step[] = chance(0.7)
    ? [
        { do: 'deploy', release: oneOf('added', 'added', 'renamed', 'declared') },
        ...calls(),
        ...rounds(4),
        { do: change },
      ]
    : rounds(4)
  return {
    tasks,
    workers: oneOf(1, 2, 3),
    hasSchedule: chance(0.2),
    steps: [...calls(), ...rounds(4), ...deploy, ...rounds(3)],
  }
}
