/** An Object is a pickle, which only the environment that wrote it is sure to read correctly. */
import type { JsonObject } from '@celeriac/core'
import { show } from '../values/show-value.ts'
import { listOrNull } from './python-step.ts'

interface Step {
  readonly id: string
  readonly params: JsonObject
}

/** Ignores spacing, the spelling of the name, and the order of version rules. */
function normalizeRequirement(written: string): string {
  const text = written.toLowerCase().replaceAll(/\s/g, '')
  const name = /^[\w.-]*/.exec(text)?.[0] ?? ''
  const rules = text.slice(name.length)
  return name.replaceAll(/[-_.]+/g, '-') + (/[[;]/.test(rules) ? rules : rules.split(',').toSorted().join())
}

const readRequirements = ({ params }: Step): ReadonlySet<string> =>
  new Set(
    listOrNull(params['requirements'])
      ?.filter((each) => typeof each === 'string')
      .map(normalizeRequirement),
  )

function describeExtra(step: Step, other: Step): string | null {
  const shared = readRequirements(other)
  const extra = [...readRequirements(step)].find((each) => !shared.has(each))
  return extra === undefined ? null : `only ${show(step.id)} requires ${show(extra)}`
}

/** Why an Object cannot pass between two steps, or null if it can. */
export function objectEdgeFault(from: Step, to: Step): string | null {
  const difference = describeExtra(from, to) ?? describeExtra(to, from)
  return difference === null
    ? null
    : `${show(from.id)} passes an Object to ${show(to.id)}, but ${difference}; give both the same requirements, or pass a table or Files`
}
