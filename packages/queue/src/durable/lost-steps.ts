/**
 * Decides whether a recorded step that the handler does not ask for still exists. If it was renamed, going on would do
 * its work a second time. A step that is only skipped, for example by a condition or in a loop, still has its name in the
 * source.
 */
import { encodeJson, type TaskCall } from '@celeriac/celery'
import type { KnownCode } from './code-versions.ts'
import type { JournalState } from './journal-records.ts'
import { StepError, type StepGap } from './step-protocol.ts'

export function findLostStep(
  { skipped, unseen, added, hasReturned = false }: StepGap,
  state: JournalState,
  { args, kwargs }: TaskCall,
  { version, source, names }: KnownCode,
): string | undefined {
  const outcomes = [...state.steps.values()].map(({ outcome }) => outcome?.text)
  const data = new Set(
    [encodeJson([args, kwargs], { nonFinite: 'write' }), ...outcomes].join().split(/[",:[\]{}]/),
  )
  // Code that spells out a new step's name would spell out the old one too. Any other string is then a coincidence.
  const spellsOut = added.some((name) => names.hasStep(name))
  const isWritten = (text: string): boolean => data.has(text) || names.hasString(text)
  // The same holds for a helper function. Another helper may run the old step, unless the handler has returned without it.
  const isPassedOn = (name: string): boolean => {
    const helpers = added.flatMap((other) => names.listCallees(other))
    if (helpers.length === 0) return names.hasString(name)
    return names.listCallees(name).some((callee) => !hasReturned || helpers.includes(callee))
  }
  const isInCode = (name: string): boolean => {
    if (names.hasStep(name) || names.listPatterns(name).length > 0) return true
    const parts = name.split(/[:/]/)
    if (parts.length > 1 && parts.every((part) => /^\d*$/.test(part) || isWritten(part))) return true
    return data.has(name) || (!spellsOut && isPassedOn(name))
  }
  const isGone = (name: string): boolean => state.recordedBy.get(name)?.source !== source && !isInCode(name)
  const isRolledBack = (name: string): boolean => (state.recordedBy.get(name)?.version ?? 0) > version
  const isOtherItem = (name: string, other: string): boolean =>
    !names.hasStep(other) && names.listPatterns(other).some((each) => names.listPatterns(name).includes(each))
  const mayBeRenamed = (name: string): boolean =>
    ['step', 'call'].includes(state.steps.get(name)?.kind ?? 'step') &&
    added.some((other) => !isOtherItem(name, other))
  return (
    skipped.find((name) => mayBeRenamed(name) || (isGone(name) && !isRolledBack(name))) ??
    unseen.find((name) => isGone(name) && (mayBeRenamed(name) || !isRolledBack(name)))
  )
}

export const lostStepError = (label: string): StepError =>
  new StepError(
    `the call has recorded the step "${label}", which this code no longer has, so it stops before it repeats any work; ` +
      `give the task formerSteps: { ${JSON.stringify(label)}: "its new name" }, or null if the step was removed, and retry the call`,
  )
