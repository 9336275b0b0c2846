import type { RunHarness, OperatorSpec } from '../../../core/test/builders.ts'
import { explainTask } from '../../src/explain/explain-task.ts'
import { type TaskExplanation } from '../../src/explain/explanation.ts'
import type { Facts } from '../../src/explain/facts.ts'
import { factsOf } from './explain-fixture.ts'

export const told = new Set<string>()

export function explain(harness: RunHarness, id: string, over: Partial<Facts> = {}): TaskExplanation {
  const { ordinal } = harness.run.plan.operators.find((operator) => operator.id === id)!
  const explanation = explainTask(factsOf(harness, over), ordinal)
  for (const { code } of explanation.reasons) told.add(code)
  return explanation
}

export const codes = ({ reasons }: TaskExplanation): string[] => reasons.map(({ code }) => code)

export const chain: readonly OperatorSpec[] = [{ id: 'read' }, { id: 'split', after: ['read'] }]
export const one = (spec: Partial<OperatorSpec> = {}): readonly OperatorSpec[] => [{ id: 'fit', ...spec }]
