import type { JsonObject } from '@celeriac/core'
import type { ViolationKind } from '../../manifest/param-violations.ts'
import { applyWrittenParams, type WrittenAlgorithm } from '../../manifest/written-params.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemCode } from '../problems/problem.ts'
import type { ProblemList } from '../problems/problem-list.ts'

const codeOf: Readonly<Record<ViolationKind, ProblemCode>> = {
  unknown: 'unknown_parameter',
  missing: 'missing_parameter',
  type: 'wrong_type',
  value: 'invalid_value',
  rejected: 'rejected_value',
}

/** Checks parameters against the manifest. The result is what the operator runs with. */
export function checkParams(
  params: JsonObject,
  algorithm: WrittenAlgorithm,
  locate: (steps: DocumentPath) => DocumentPath,
  problems: ProblemList,
): JsonObject {
  const applied = applyWrittenParams(params, algorithm)
  for (const violation of applied.violations) {
    problems.add({
      code: codeOf[violation.kind],
      message: `${algorithm.name}: ${violation.message}`,
      path: locate(violation.path),
      atKey: violation.kind === 'unknown',
      suggestion: violation.suggestion,
    })
  }
  return applied.params
}
