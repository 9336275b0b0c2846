import { isFinalTaskState, type OperatorTaskState } from '../state-machine/states.ts'

/** When an operator may run, given its direct upstream operators. */
export const triggerRules = [
  'all_success',
  'all_done',
  'one_success',
  'none_failed',
  'unless_failed',
  'one_failed',
  'always',
  'finally',
] as const
export type TriggerRule = (typeof triggerRules)[number]
export const defaultTriggerRule: TriggerRule = 'all_success'

export type TriggerVerdict = 'wait' | 'run' | 'skip' | 'upstream_failed'

/** All that a rule has to know, so that a join is decided in the same time however wide it is. */
export type UpstreamCounts = Record<'open' | 'succeeded' | 'failed' | 'skipped', number>

/** "Failed" covers failed, upstream_failed and cancelled. */
export function countedAs(state: OperatorTaskState): keyof UpstreamCounts {
  if (state === 'succeeded' || state === 'skipped') return state
  return isFinalTaskState(state) ? 'failed' : 'open'
}

export function countStates(states: readonly OperatorTaskState[]): UpstreamCounts {
  const counts = { open: 0, succeeded: 0, failed: 0, skipped: 0 }
  for (const state of states) counts[countedAs(state)] += 1
  return counts
}

export const decideTrigger = (rule: TriggerRule, upstream: readonly OperatorTaskState[]): TriggerVerdict =>
  decideByCounts(rule, countStates(upstream))

/**
 * Decides a pending operator. An operator without upstream runs whatever its rule.
 *
 * | rule | run when | upstream_failed when | skip when |
 * | --- | --- | --- | --- |
 * | all_success | all succeeded | any failed | any skipped |
 * | all_done, finally | all final | – | – |
 * | one_success | any succeeded | all final, none succeeded, any failed | all skipped |
 * | none_failed | all final, none failed | any failed | all skipped |
 * | unless_failed | all final, none failed | any failed | – |
 * | one_failed | any failed | – | all final, none failed |
 * | always | at once | – | – |
 *
 * Verdicts fall as early as they are certain.
 */
export function decideByCounts(rule: TriggerRule, upstream: Readonly<UpstreamCounts>): TriggerVerdict {
  const { open, succeeded, failed, skipped } = upstream
  if (open + succeeded + failed + skipped === 0) return 'run'
  switch (rule) {
    case 'all_success':
      if (failed > 0) return 'upstream_failed'
      if (skipped > 0) return 'skip'
      return open > 0 ? 'wait' : 'run'
    case 'all_done':
    case 'finally':
      return open > 0 ? 'wait' : 'run'
    case 'one_success':
      // mutation point: one-success-any-end (upstream)
      if (succeeded > 0) return 'run'
      if (open > 0) return 'wait'
      return failed > 0 ? 'upstream_failed' : 'skip'
    case 'none_failed':
      if (failed > 0) return 'upstream_failed'
      if (open > 0) return 'wait'
      return succeeded > 0 ? 'run' : 'skip'
    case 'unless_failed':
      if (failed > 0) return 'upstream_failed'
      return open > 0 ? 'wait' : 'run'
    case 'one_failed':
      if (failed > 0) return 'run'
      return open > 0 ? 'wait' : 'skip'
    case 'always':
      return 'run'
  }
}
