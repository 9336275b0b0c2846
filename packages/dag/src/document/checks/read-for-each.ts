import {
  isLateReference,
  isMapping,
  maxItems,
  parseItemId,
  placeholdersOf,
  placementFault,
  referenceName,
} from '@celeriac/core'
import type { JsonValue, Placeholder, Template } from '@celeriac/core'
import { z } from 'zod'
import { operatorIdFault } from '../../names/name-faults.ts'
import { show } from '../../values/show-value.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import { checkSchema } from '../problems/schema-problems.ts'
import { formOf } from '../yaml/node-form.ts'
import { present } from '../yaml/yaml-tree.ts'
import type { CheckedOperator, OperatorKind } from './operator.ts'
import { readPythonTypes } from './operator-form.ts'
import { reportSetting } from './operator-kinds.ts'
import { type OperatorSite, templatesIn } from './operator-site.ts'

/** Each child is a whole run, so a list of thousands must not start them all at once. */
const usualActiveRuns = 100
const activeCount = z.int().min(1).max(maxItems)
const itemFault = 'is not known in the list that it comes from'

/** Reads `for_each` and `max_active`. `uses` are the templates that each item is filled into. */
export function readForEach(
  kind: OperatorKind,
  uses: readonly Template[],
  site: OperatorSite,
): CheckedOperator['forEach'] {
  const { details, problems, reader } = site
  const [list, limit] = [present(details, 'for_each')?.value, present(details, 'max_active')?.value]
  if (list === undefined) {
    if (limit !== undefined)
      reportSetting(
        'max_active',
        'needs a for_each, whose items it limits; max_active_runs limits runs',
        site,
      )
    return null
  }
  const path = [...site.path, 'for_each']
  const usual = kind === 'run' ? usualActiveRuns : null
  const maxActive =
    limit === undefined ? usual : checkSchema(activeCount, limit, [...site.path, 'max_active'], problems)
  const templates = templatesIn(
    { values: { list }, locate: (steps) => [...path, ...steps.slice(1)] },
    { ...site, reader: { id: reader.id, itemFault } },
  )
  const itemUses = uses.flatMap(placeholdersOf).filter(({ scope }) => scope === 'item')
  const fault = Array.isArray(list) ? lengthFault(list) : referenceFault(list, templates?.[0], itemUses, site)
  if (fault !== null) problems.add({ code: 'invalid_value', message: `for_each ${fault}`, path })
  else if (Array.isArray(list)) checkItems(list, itemUses, templates ?? [], path, problems)
  const form = formOf(present(details, 'for_each'), readPythonTypes('for_each', site))
  return {
    list,
    ...(form !== null && { form }),
    ...(templates !== null && { templates }),
    maxActive,
    ...(present(details, 'allow_failure')?.value === 'items' && { allowsItemFailure: true }),
  }
}

const lengthFault = ({ length }: readonly JsonValue[]): string | null =>
  length > maxItems
    ? `takes at most ${maxItems} items, and the list has ${length}; let each item handle a batch`
    : null

function referenceFault(
  list: JsonValue,
  template: Template | undefined,
  itemUses: readonly Placeholder[],
  { context: { scope } }: OperatorSite,
): string | null {
  const [only] = template?.path.length === 1 ? template.parts : []
  if (typeof only !== 'object' || template?.parts.length !== 1)
    return `must be a list such as [a, b], or one reference to a list such as '\${{ parameters.shops }}'; got ${show(list)}`
  const type = isLateReference(only) ? undefined : scope.find(only)?.type
  if (type === undefined) return null
  if (type !== 'list') return `needs a list, but ${referenceName(only)} has the type ${type}`
  const field = itemUses.find(({ name }) => name !== '')
  return field === undefined
    ? null
    : `reads a parameter, whose items have no fields; write item in place of ${referenceName(field)}`
}

/** Reports the first written item that does not fit, for each way in which items are used. */
function checkItems(
  list: readonly JsonValue[],
  itemUses: readonly Placeholder[],
  templates: readonly Template[],
  path: DocumentPath,
  problems: ProblemList,
): void {
  const unknown = new Set(templates.map((template) => template.path[1]))
  for (const use of new Map(itemUses.map((each) => [JSON.stringify(each), each])).values())
    for (const [index, item] of list.entries()) {
      const fault = unknown.has(index) ? null : misfitOf(use, item)
      if (fault === null) continue
      problems.add({
        code: 'invalid_value',
        message: `${referenceName(use)} ${fault}`,
        path: [...path, index],
      })
      break
    }
}

function misfitOf(use: Placeholder, item: JsonValue): string | null {
  const fields = isMapping(item) ? item : {}
  if (use.name !== '' && !Object.hasOwn(fields, use.name))
    return `is missing in this item, which has ${Object.keys(fields).slice(0, 20).join(', ') || 'no fields'}`
  const value = use.name === '' ? item : (fields[use.name] ?? null)
  const fault = placementFault(use, value)
  return fault === null ? null : `${fault}; got ${show(value)}`
}

/** The items of `train` are called `train.0`, `train.1` and so on, so these ids must be free and usable. */
export function checkItemIds(operators: ReadonlyMap<string, CheckedOperator>, problems: ProblemList): void {
  for (const { id, path, forEach } of operators.values()) {
    const refuse = (message: string): void =>
      problems.add({ code: 'invalid_operator_id', message, path, atKey: true })
    const owner = parseItemId(id)?.operatorId
    if (owner !== undefined && operators.get(owner)?.forEach)
      refuse(`${show(id)} is the id of an item of the for_each of ${show(owner)}; rename one of the two`)
    if (forEach !== null && operatorIdFault(id) === null && operatorIdFault(`${id}.${maxItems}`) !== null)
      refuse('this id is too long for a for_each, whose items add their index to it; shorten it')
  }
}
