import type { Operator } from './document.ts'
import { textIn } from './json.ts'

/** The id of an operator's files. A task's argument may have the same name. */
export const bundleOf = (operator: Operator | undefined): string | null =>
  operator === undefined || (operator.algoName === null && operator.flow !== 'command')
    ? null
    : (/^[\da-f]{64}$/.exec(textIn(operator.params['bundle']) ?? '')?.[0] ?? null)
