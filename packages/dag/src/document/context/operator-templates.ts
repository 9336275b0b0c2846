import { fillTemplates, placeholdersOf, referenceName } from '@celeriac/core'
import type { JsonObject, JsonValue, ParameterType, Reference, Template } from '@celeriac/core'
import type { AlgorithmCatalog } from '../../manifest/algorithm-catalog.ts'
import type { AlgorithmManifest } from '../../manifest/manifest.ts'
import { aliasesOf, canonicalParamName, nestedAlgorithm } from '../../manifest/param-names.ts'
import type { ParamViolation } from '../../manifest/param-violations.ts'
import type { ParamsValidator } from '../../manifest/create-params-validator.ts'
import { pythonStepAlgorithm } from '../../steps/python-step.ts'
import type { YamlMapping } from '../yaml/yaml-tree.ts'
import { mayHoldReference, warnOfNearMisses } from './near-misses.ts'
import type { ParameterScope } from './parameter-scope.ts'
import { languageOf, ownBraces, readTemplate, shortDefault, type TemplateSite } from './read-template.ts'

const isObject = (value: JsonValue | undefined): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** The schemas together with their branches: a text is code if any of them says so. */
const withBranches = (schemas: readonly (JsonValue | undefined)[]): JsonObject[] =>
  schemas
    .filter(isObject)
    .flatMap((schema) => [
      schema,
      ...withBranches(['anyOf', 'oneOf', 'allOf', 'then', 'else'].flatMap((key) => schema[key] ?? [])),
    ])

const below = (schemas: readonly JsonObject[], step: string | number): JsonObject[] =>
  withBranches(
    schemas.map(({ items, properties, additionalProperties }) => {
      if (typeof step === 'number') return items
      return isObject(properties) && Object.hasOwn(properties, step) ? properties[step] : additionalProperties
    }),
  )

/** Finds the templates in the params of an algorithm or, without a manifest, in the arguments of a task. */
export function findTemplates(
  details: YamlMapping,
  manifest: AlgorithmManifest | null,
  site: TemplateSite,
): Template[] {
  const templates: Template[] = []
  const visit = (value: JsonValue, path: Template['path']): void => {
    if (typeof value === 'object' && value !== null)
      for (const [key, item] of Object.entries(value))
        visit(item, [...path, Array.isArray(value) ? Number(key) : key])
    if (typeof value !== 'string' || !mayHoldReference(value)) return
    const at = [...site.path, ...path]
    if (manifest?.algo_name === pythonStepAlgorithm && path[1] !== 'params') {
      const message = '${{ … }} stays text in code; put it under params, and read the value from there'
      if (path[1] === 'code' && ownBraces.test(value))
        site.problems.add({ code: 'plain_braces', message, path: at })
      return
    }
    const steps = path
      .slice(1)
      .map((step, depth) =>
        depth === 0 && manifest !== null ? canonicalParamName(manifest, String(step)) : step,
      )
    const schemas = steps.reduce(below, withBranches([manifest?.params as JsonObject | undefined]))
    // A list in this place would bring whole pieces of code as its items.
    const language = languageOf(below(schemas, 0)) === 'text' ? languageOf(schemas) : 'code'
    // Code has braces of its own, and takes no references.
    if (language !== 'code') warnOfNearMisses(value, { ...site, path: at })
    if (!value.includes('${{')) return
    if (!site.scope.hasTemplates) {
      const message =
        '${{ … }} is left as written, because it refers to nothing that the document declares; to substitute it, declare it under the top-level parameters key (parameters: {} is enough for the times of the run)'
      if (ownBraces.test(value)) site.problems.add({ code: 'plain_braces', message, path: at })
      return
    }
    const parts = readTemplate(value, language, { ...site, path: at })
    if (language === 'bound') templates.push(...boundValues({ path, parts }))
    else if (parts[0] !== value) templates.push({ path, parts })
  }
  for (const key of manifest === null ? ['args', 'kwargs'] : ['params'])
    visit(details.entries.get(key)?.node.value ?? null, [key])
  return templates
}

/** Points a template that was found in `params` as they are written at the canonical parameter. */
export function canonicalTemplate(
  template: Template,
  manifest: AlgorithmManifest,
  params: JsonObject,
  algorithms: AlgorithmCatalog,
): Template {
  const [, key, inner, ...rest] = template.path
  if (typeof key !== 'string') return template
  const name = canonicalParamName(manifest, key)
  if (inner !== undefined) {
    const nested = nestedAlgorithm(manifest, name, params, algorithms)
    const step = nested === undefined || typeof inner === 'number' ? inner : canonicalParamName(nested, inner)
    return { ...template, path: ['params', name, step, ...rest] }
  }
  const isComplement = aliasesOf(manifest).get(key)?.isComplement === true
  const parts = template.parts.map((part): Template['parts'][number] =>
    isComplement && typeof part === 'object' && part.place === 'whole'
      ? { ...part, place: 'complement' }
      : part,
  )
  return { path: ['params', name], parts }
}

/** SQL with bound values stays as written. The value of each reference joins the param `parameters` under its name. */
function boundValues(template: Template): Template[] {
  const byName = new Map(placeholdersOf(template).map((each) => [referenceName(each), each]))
  return [...byName].map(([name, each]) => ({ path: ['params', 'parameters', name], parts: [each] }))
}

const standIns: Readonly<Record<ParameterType, JsonValue>> = {
  string: 'a',
  integer: 1,
  number: 1,
  boolean: true,
  date: '2000-01-01',
  datetime: '2000-01-01T00:00:00.000Z',
  list: [],
}

/**
 * Checks params with defaults in place of the references, and leaves the references in what it returns. Where there is
 * no default, only the type can be checked before a run gives a value.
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
  const broken = paramsWith((reference) => scope.find(reference) === null)
  const guessed = paramsWith((reference) => defaultOf(reference) === undefined)
  const isCertain = ({ kind, path: [name] }: ParamViolation): boolean => {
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
        (reference) => defaultOf(reference) ?? standIns[scope.find(reference)?.type ?? 'string'],
      )
      return {
        violations: validator.apply(tried.params).violations.filter(isCertain),
        params: { ...validator.defaults, ...params },
      }
    },
  }
}
