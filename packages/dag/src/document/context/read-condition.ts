import { referenceName, type PlanCondition, type Reference, type Template } from '@celeriac/core'
import { show } from '../../values/show-value.ts'
import { missingValueFault } from '../checks/implied-edges.ts'
import type { CheckedOperator } from '../checks/operator.ts'
import { conditionTokens, operatorNamedBy, piecesOf, withoutOperatorsScope } from './condition-names.ts'
import { findSyntaxError } from './condition-syntax.ts'
import { reportNearMisses } from './near-misses.ts'
import type { TemplateSite } from './parameter-scope.ts'
import { readTemplate } from './read-template.ts'
import { referenceTo } from './references.ts'

export interface Condition extends Omit<PlanCondition, 'sources'> {
  readonly expression: string
  readonly templates: readonly Template[]
  readonly sources: readonly CheckedOperator[]
}

export interface ConditionSite extends TemplateSite {
  readonly operators: ReadonlyMap<string, CheckedOperator>
  readonly ids: ReadonlySet<string>
  /** The guarded operator has a `for_each`. */
  readonly hasItems: boolean
}

/** Finds what an expression reads. Beyond plain syntax errors, DuckDB judges it on a worker. */
export function readCondition(text: string, site: ConditionSite): Condition {
  const { scope, problems, path } = site
  const { expression, names, isBalanced } = quoteNames(text, site.ids)
  const refuse = (message: string): void => problems.add({ code: 'invalid_value', message, path })
  if (!isBalanced) refuse('when has an unmatched quote or parenthesis')
  const syntaxError = isBalanced ? findSyntaxError(conditionTokens(text)) : null
  if (syntaxError !== null) refuse(`when is not a valid expression: ${syntaxError}`)
  reportNearMisses(expression, site)
  const references: PlanCondition['references'][number][] = []
  const sources = new Set<CheckedOperator>()
  for (const name of names) {
    if (site.hasItems && /^item(?:\.|$)/.test(name) && !site.ids.has('item') && !scope.declares('item')) {
      refuse(`${name} ${site.reader.itemFault}`)
      continue
    }
    const reference = referenceOf(name, site)
    const type = reference === null ? undefined : scope.use(reference, path)?.type
    if (reference !== null && type === 'list')
      refuse(`${name} is a list; write IN (\${{ ${referenceName(reference)} }})`)
    else if (reference !== null && type !== undefined) references.push({ ...reference, type })
    const source = reference === null && name.includes('.') ? sourceOf(name, site) : undefined
    if (source === undefined) continue
    sources.add(source)
    const fault = missingValueFault(source, name.slice(source.id.length + 1))
    if (fault !== null) refuse(fault)
  }
  const parts = readTemplate(expression, 'duckdb', site)
  return {
    expression,
    templates: parts[0] === expression ? [] : [{ path: ['params', 'expression'], parts }],
    references,
    sources: [...sources],
    words: [...names].filter((name) => !name.includes('.')),
  }
}

function referenceOf(name: string, { scope, ids }: ConditionSite): Reference | null {
  if (scope.declares(name)) return { scope: 'parameters', name }
  const [, area, rest = ''] = /^(parameters|run)\.(.*)$/s.exec(name) ?? []
  if (area !== 'parameters' && area !== 'run') return null
  const reference = referenceTo(area, rest)
  // An operator may be called run, too.
  return ids.has(area) && scope.find(reference) === null ? null : reference
}

function sourceOf(
  name: string,
  { operators, ids, problems, path }: ConditionSite,
): CheckedOperator | undefined {
  const named = operatorNamedBy(name, ids)
  if (named !== null) return operators.get(named)
  const id = name.slice(0, name.lastIndexOf('.'))
  const nearest =
    problems.nearest(id, ids) ?? (/^(?:params?|parameter|inputs)$/i.test(id) ? 'parameters' : undefined)
  const hint =
    nearest === undefined
      ? 'write a metric as "operator.metric", and a string in \'single quotes\''
      : `did you mean ${nearest}?`
  problems.add({ code: 'unknown_operator', message: `there is no operator ${show(id)}; ${hint}`, path })
  return undefined
}

/** The expression language reads columns of one table, so `evaluate.auc` becomes the one name `"evaluate.auc"`. */
function quoteNames(
  text: string,
  ids: ReadonlySet<string>,
): { expression: string; names: ReadonlySet<string>; isBalanced: boolean } {
  const tokens = conditionTokens(text)
  const pieces = piecesOf(tokens).map(({ written, name }) => ({
    written,
    name: name === null ? null : withoutOperatorsScope(name, ids),
  }))
  const names = new Set(pieces.flatMap(({ name }) => name ?? []))
  const expression = pieces
    .map(({ written, name }) => (name?.includes('.') === true ? `"${name}"` : written))
    .join('')
  const depth = tokens.reduce(
    (sum, token) => sum + Number(token.text === '(') - Number(token.text === ')'),
    0,
  )
  const isOpen = /^(?:'[^']*|"[^"]*)$/.test(tokens.at(-1)?.text ?? '')
  return { expression, names, isBalanced: (depth === 0 && !isOpen) || tokens.at(-1)?.isDoubtful === true }
}
