import type { JsonValue } from '../encoding/json.ts'
import { findVariableSecrets, rateSecret } from '../masking/index.ts'
import type { Run } from '../runs/run.ts'
import { exactValuesIn } from './resolved-operator.ts'
import { withSkippedValues } from './skipped-values.ts'
import { placeholdersIn, type Placeholder } from './template.ts'
import { gapRuleOf } from './values.ts'

/**
 * The secrets that an operator with `sensitive: inputs` receives, and must not repeat in its public values. Most
 * sensitive data is no secret, and ending the chain is meant to publish it. Throws as `resolvedOperator` does.
 */
export function listSensitiveInputs({ head, plan, tasks }: Run, ordinal: number): string[] {
  const operator = plan.operators[ordinal]
  if (operator?.sensitivity !== 'inputs' || operator.forEach !== undefined) return []
  const isPrivate = ({ from }: Placeholder): boolean => tasks[from ?? -1]?.sensitivity === 'all'
  const item = tasks[ordinal]?.item
  const source = { head, plan, task: (of: number) => tasks[of] }
  const valueOf = exactValuesIn(source, item, gapRuleOf(operator))
  const found = placeholdersIn(withSkippedValues(operator, source))
    .filter(isPrivate)
    .flatMap((placeholder) => findInValue(placeholder.key ?? '', valueOf(placeholder).value))
  const list = plan.operators[item?.of ?? -1]?.forEach
  if (item !== undefined && list !== undefined && placeholdersIn(list).some(isPrivate))
    found.push(...findByName('', item.value))
  if (head.parent?.isSensitive === true)
    found.push(
      ...Object.entries(head.context?.parameters ?? {}).flatMap(([name, value]) => findInValue(name, value)),
    )
  return [...new Set(found)].filter((secret) => rateSecret(secret) === 'strong')
}

/** A single generated word is taken for a key under any name but that of an id. In a list, such words are usually ids. */
function findInValue(name: string, value: JsonValue): string[] {
  const mayBeKey = typeof value === 'string' && !/\s|:\/\//.test(value) && !/(?:^|[._])id$|Id$/.test(name)
  return [...findByName(name, value), ...(mayBeKey ? findVariableSecrets('key', value) : [])]
}

function findByName(name: string, value: JsonValue): string[] {
  if (typeof value === 'string') return findVariableSecrets(name, value)
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, part]) => findByName(Array.isArray(value) ? name : key, part))
}
