import type { CheckedOperator } from '../document/checks/operator.ts'
import type { ProblemList, ProblemPlace } from '../document/problems/problem-list.ts'
import { submitsCode } from './python-step.ts'

/** A bundle that a step names. Only the scheduler knows whether it exists, so the places for its problems come along. */
export interface BundleUse {
  readonly bundle: string
  readonly file: string | null
  readonly bundleAt: ProblemPlace
  readonly fileAt: ProblemPlace
}

export function listBundleUses(operators: Iterable<CheckedOperator>, problems: ProblemList): BundleUse[] {
  const uses: BundleUse[] = []
  for (const { manifest, params, path } of operators) {
    if (!submitsCode(manifest?.algo_name, params)) continue
    const { bundle, file } = params
    if (typeof bundle !== 'string') continue
    uses.push({
      bundle,
      file: typeof file === 'string' ? file : null,
      bundleAt: problems.locate([...path, 'params', 'bundle']),
      fileAt: problems.locate([...path, 'params', 'file']),
    })
  }
  return uses
}
