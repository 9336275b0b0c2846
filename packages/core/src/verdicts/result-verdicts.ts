import { verdicts, type VerdictCode } from '../errors/warning-codes.ts'
import type { PlanOperator } from '../plans/plan.ts'
import type { OperatorTask, TaskResult } from '../runs/run.ts'

export const isVerdict = (code: string): code is VerdictCode => Object.hasOwn(verdicts, code)

/** The engine drops silenced verdicts, so that the setting applies to every executor and to cached results. */
export function silenceVerdicts(result: TaskResult, { silence }: PlanOperator): TaskResult {
  if (silence === undefined) return result
  const { warnings = [], ...rest } = result
  const kept = warnings.filter(({ code }) => !silence.includes(code))
  return kept.length === 0 ? rest : { ...rest, warnings: kept }
}

/** Adds the first verdict of each kind among an operator's items or its child run, where nobody would look for it. */
export function liftVerdicts(result: TaskResult, parts: readonly OperatorTask[]): TaskResult {
  const warnings = [...(result.warnings ?? [])]
  for (const warning of parts.flatMap((part) => part.result?.warnings ?? []))
    if (isVerdict(warning.code) && !warnings.some(({ code }) => code === warning.code)) warnings.push(warning)
  return warnings.length === 0 ? result : { ...result, warnings }
}
