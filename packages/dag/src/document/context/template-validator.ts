import { fillTemplates, isLateReference, isLateTemplate, placeholdersOf } from '@celeriac/core'
import type { JsonValue, ParameterType, Reference, Template } from '@celeriac/core'
import type { ParamsValidator } from '../../manifest/create-params-validator.ts'
import type { ParamViolation } from '../../manifest/param-violations.ts'
import type { ParameterScope } from './parameter-scope.ts'
import { shortDefault } from './read-template.ts'

const standIns: Readonly<Record<ParameterType, JsonValue>> = {
  string: 'a',
  integer: 1,
  number: 1,
  boolean: true,
  date: '2000-01-01',
  datetime: '2000-01-01T00:00:00.000Z',
  list: [],
}

/** A value of the type that the reference will have. */
export const standInFor = (reference: Reference, scope: ParameterScope): JsonValue =>
  standIns[scope.find(reference)?.type ?? 'string']

/** Whether the violation is about the value of this template, a part of it, or something that contains it. */
export const concerns = ({ path }: Pick<ParamViolation, 'path'>, template: Template): boolean =>
  path.every((step, depth) => String(template.path[depth + 1] ?? step) === String(step))

/**
 * Checks params with defaults in place of the references, and leaves the references in what it returns. Where there is
 * no default, only the type can be checked before a run gives a value. Not even the type of an item or of a value
 * from upstream is known.
 */
export function templateValidator(
  validator: ParamsValidator,
  templates: readonly Template[],
  scope: ParameterScope,
): ParamsValidator {
  const defaultOf = (reference: Reference): JsonValue | undefined => {
    const declaration = scope.find(reference)
    return declaration === null ? undefined : shortDefault(declaration)
  }
  const paramsWith = (holds: (reference: Reference) => boolean): ReadonlySet<string | number | undefined> =>
    new Set(templates.filter((template) => placeholdersOf(template).some(holds)).map(({ path }) => path[1]))
  const broken = paramsWith((reference) => !isLateReference(reference) && scope.find(reference) === null)
  const untyped = templates.filter((template) => template.parts.length === 1 && isLateTemplate(template))
  const guessed = paramsWith((reference) => defaultOf(reference) === undefined)
  const isCertain = ({ kind, path }: ParamViolation): boolean => {
    const [name] = path
    if (kind !== 'unknown' && untyped.some((template) => concerns({ path }, template))) return false
    if (broken.has(name)) return kind === 'unknown'
    if (kind !== 'value' && kind !== 'rejected') return true
    return name === undefined ? guessed.size === 0 : !guessed.has(name)
  }
  return {
    defaults: validator.defaults,
    apply(params) {
      const tried = fillTemplates(
        { params },
        templates,
        (reference) => defaultOf(reference) ?? standInFor(reference, scope),
      )
      return {
        violations: validator.apply(tried.params).violations.filter(isCertain),
        params: { ...validator.defaults, ...params },
      }
    },
  }
}
