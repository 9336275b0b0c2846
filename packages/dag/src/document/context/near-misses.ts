/** Finds references that are spelled as in Airflow, Argo, Tekton or GitHub Actions. Such text would silently be data. */
import { nearestName } from '../../names/nearest-name.ts'
import type { TemplateSite } from './parameter-scope.ts'
import { parseReference } from './references.ts'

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

const itemName = /^(?:item|each\.value)(\.\w+)?\s*\}/
const upstreamName =
  /^(?:operators?|tasks|steps|needs|jobs)\.([^\s.]+)\.(?:outputs\.(?:parameters\.)?|results\.)?([\w.-]+)/

/** A quick test that lets most texts skip the search for references and their lookalikes. */
export const mayHoldReference = (text: string): boolean => /\{\{|\$[({]|\{\s*(?:param|run\.)/i.test(text)

/** The reference that a braced text was probably meant to be, or null if it is correct, escaped or unrelated. */
export function intendedReference(text: string, { scope, reader }: TemplateSite): string | null {
  if (text.startsWith('$$') || scope.opensReference(text)) return null
  const inner = text.replace(/^\$?[{(]+-?\s*/, '')
  const isDoubled = text.includes('{{')
  const item = isDoubled && reader.itemFault === null ? itemName.exec(inner) : null
  if (item !== null) return `\${{ item${item[1] ?? ''} }}`
  const upstream = isDoubled ? upstreamName.exec(inner) : null
  if (upstream !== null) return `\${{ operators.${upstream[1]}.${upstream[2]} }}`
  const parameter = parameterName.exec(inner)?.[1]
  // Single braces are common in JSON, shell commands and format strings, so there the name must be a known one.
  if (parameter !== undefined && (isDoubled || scope.declares(parameter)))
    return `\${{ parameters.${parameter} }}`
  const [, word = '', member] = /^\$\{\{\s*(\w+)\.([\w.]+)\s*\}\}$/.exec(text) ?? []
  const meant = nearestName(word, ['parameters', 'run'])
  if (member !== undefined && meant !== undefined) return `\${{ ${meant}.${member} }}`
  const [, area, name = ''] = /^(runs?\.)?(dag_run\.run_id|\w+)/i.exec(inner) ?? []
  const isKnownTime = scope.find({ scope: 'run', name }) !== null
  if (area !== undefined && isKnownTime) return `\${{ run.${name} }}`
  if (!isDoubled || area !== undefined) return null
  if (scope.declares(name)) return `\${{ parameters.${name} }}`
  const time = isKnownTime && name !== 'id' ? name : airflowNames.get(name)
  return time === undefined ? null : `\${{ run.${time} }}`
}

export function reportNearMisses(text: string, site: TemplateSite): void {
  const { problems, path } = site
  for (const written of new Set(text.match(lookalike))) {
    if (problems.isFull) return
    const suggestion = intendedReference(written, site)
    if (suggestion === null) continue
    const isVariable = /^\$\{\{\s*vars\./.test(written)
    const reference = parseReference(suggestion)
    // Other braces may be meant for another program, such as dbt. Ours, around a value that the run has, are a misspelling.
    if (
      written.startsWith('${{') &&
      !isVariable &&
      reference !== null &&
      site.scope.find(reference) !== null
    ) {
      const message = `${written} is not a reference; did you mean ${suggestion}?`
      problems.add({ code: 'invalid_value', message, path, suggestion })
      continue
    }
    const ofProject = isVariable
      ? ' A variable is filled in only by the command line, for a file in a project.'
      : ''
    const message = `${written} is not a reference and is left as written; did you mean ${suggestion}?${ofProject}`
    problems.add({ code: 'plain_braces', message, path, suggestion })
  }
}
