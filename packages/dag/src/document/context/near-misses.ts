/** Finds references that are spelled as in Airflow, Argo, Tekton or GitHub Actions. Such text would silently be data. */
import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { ParameterScope } from './parameter-scope.ts'

/** Airflow's template variables, and the closest value of a run. */
const airflowNames = new Map([
  ['ds', 'interval_date'],
  ['ds_nodash', 'interval_date'],
  ['ts', 'interval_start'],
  ['ts_nodash', 'interval_start'],
  ['logical_date', 'interval_start'],
  ['execution_date', 'interval_start'],
  ['data_interval_start', 'interval_start'],
  ['data_interval_end', 'interval_end'],
  ['next_execution_date', 'interval_end'],
  ['next_ds', 'due_date'],
  ['run_id', 'id'],
  ['dag_run.run_id', 'id'],
])

const lookalike = /\$*\{\{[^{}\n]{1,200}\}\}|\$?\{[^{}\n]{1,200}\}|\$\([^()\n]{1,200}\)/g
const parameterName =
  /^(?:(?:inputs|workflow|pipeline)\.parameters|param(?:eter)?s?|inputs?|vars?|dag_run\.conf)(?:\.(?:get\(['"]|value\.)?|\[['"])(\w+)/i

/** A quick test that lets most texts skip the search for references and their lookalikes. */
export const mayHoldReference = (text: string): boolean => /\{\{|\$[({]|\{\s*(?:param|run\.)/i.test(text)

/** The reference that a braced text was probably meant to be, or null if it is correct, escaped or unrelated. */
export function intendedReference(text: string, scope: ParameterScope): string | null {
  if (/^\$\$|^\$\{\{\s*(?:parameters|run)\./.test(text)) return null
  const inner = text.replace(/^\$?[{(]+-?\s*/, '')
  const isDoubled = text.includes('{{')
  const parameter = parameterName.exec(inner)?.[1]
  // Single braces are common in JSON, shell commands and format strings, so there the name must be a known one.
  if (parameter !== undefined && (isDoubled || scope.declares(parameter)))
    return `\${{ parameters.${parameter} }}`
  const [, area, name = ''] = /^(runs?\.)?(dag_run\.run_id|\w+)/i.exec(inner) ?? []
  const isKnownTime = scope.find({ scope: 'run', name }) !== null
  if (area !== undefined && isKnownTime) return `\${{ run.${name} }}`
  if (!isDoubled || area !== undefined) return null
  if (scope.declares(name)) return `\${{ parameters.${name} }}`
  const time = isKnownTime && name !== 'id' ? name : airflowNames.get(name)
  return time === undefined ? null : `\${{ run.${time} }}`
}

export function warnOfNearMisses(
  text: string,
  {
    scope,
    problems,
    path,
  }: { readonly scope: ParameterScope; readonly problems: ProblemList; readonly path: DocumentPath },
): void {
  for (const written of new Set(text.match(lookalike))) {
    if (problems.isFull) return
    const suggestion = intendedReference(written, scope)
    if (suggestion === null) continue
    const message = `${written} is not a reference and is left as written; did you mean ${suggestion}?`
    problems.add({ code: 'plain_braces', message, path, suggestion })
  }
}
