/** Draws the tasks and the steps of one scenario from a seed. Times are seconds. */
import { createDice } from '../limits/model/scenario.ts'

export type Limit = 'none' | 'concurrency' | 'rate' | 'ordered' | 'unique' | 'debounce'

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
  readonly workS: number
  readonly sleepS: number
}

/** `pick` chooses among the failures, calls or workers that there are when the step is taken. */
export type Step =
  | { readonly do: 'call'; readonly call: CallSpec }
  | { readonly do: 'pause'; readonly seconds: number }
  | {
      readonly do: 'retry' | 'revoke' | 'revoke a retry' | 'look' | 'kill' | 'restart'
      readonly pick: number
    }
  | { readonly do: 'fix' | 'retry all' | 'retry newest first' | 'deploy' | 'end deploy' | 'roll back' }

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
  ]
  const pause = (): Step => ({ do: 'pause', seconds: oneOf(0.5, 2, 5, 12) })
  const calls = (): Step[] => {
    const [task, key, brokenShare] = [oneOf('t0', 't0', 't1'), oneOf('a', 'a', 'b'), oneOf(0, 0.5, 1)]
    return Array.from({ length: oneOf(1, 2, 3, 4) }).flatMap((): Step[] => {
      const traits = { isBroken: chance(brokenShare), hasChosenId: chance(0.3) }
      const call = { task, key, ...traits, workS: oneOf(0, 0, 1, 4), sleepS: oneOf(2, 8) }
      return [{ do: 'call', call }, ...(chance(0.5) ? [pause()] : [])]
    })
  }
  const draw = (): Step[] => {
    const kind = oneOf('call', 'call', 'call', 'pause', 'pause', 'retry', 'retry', 'revoke', 'mishap')
    const pick = below(1_000)
    if (kind === 'call') return calls()
    if (kind === 'pause') return [pause(), { do: 'look', pick }]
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
    ? [{ do: 'deploy' }, ...calls(), ...rounds(4), { do: change }]
    : rounds(4)
  return {
    tasks,
    workers: oneOf(1, 2, 3),
    hasSchedule: chance(0.2),
    steps: [...calls(), ...rounds(4), ...deploy, ...rounds(3)],
  }
}
