import { isLateReference, isMapping, placeholdersOf, referenceName } from '@celeriac/core'
import type { JsonObject, JsonValue, Template } from '@celeriac/core'
import type { AlgorithmCatalog } from '../../manifest/algorithm-catalog.ts'
import type { AlgorithmManifest } from '../../manifest/manifest.ts'
import { aliasesOf, canonicalParamName, nestedAlgorithm } from '../../manifest/param-names.ts'
import { pythonStepAlgorithm } from '../../steps/python-step.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import { bodyLanguageOf, readMediaType } from './body-places.ts'
import { mayHoldReference, reportNearMisses } from './near-misses.ts'
import type { TemplateSite } from './parameter-scope.ts'
import { type Language, languageOf, readTemplate } from './read-template.ts'

/** Whether the algorithm's parameter `model` is resolved when a run starts. */
export const pinsModel = (algoName: string | null): boolean =>
  /^algo_local_(?:load_model|read_predictions|monitor_model)$/.test(algoName ?? '')

/** The schemas together with their branches: a text is code if any of them says so. */
const withBranches = (schemas: readonly (JsonValue | undefined)[]): JsonObject[] =>
  schemas
    .filter(isMapping)
    .flatMap((schema) => [
      schema,
      ...withBranches(['anyOf', 'oneOf', 'allOf', 'then', 'else'].flatMap((key) => schema[key] ?? [])),
    ])

const below = (schemas: readonly JsonObject[], step: string | number): JsonObject[] =>
  withBranches(
    schemas.map(({ items, properties, additionalProperties }) => {
      if (typeof step === 'number') return items
      return isMapping(properties) && Object.hasOwn(properties, step)
        ? properties[step]
        : additionalProperties
    }),
  )

/** Whether a mapping or a list in this place could bring code or SQL with it. */
const mayHoldCode = (schema: JsonValue): boolean =>
  typeof schema === 'object' &&
  schema !== null &&
  ((isMapping(schema) && languageOf([schema]) !== 'text') || Object.values(schema).some(mayHoldCode))

/** The part of an operator that may hold references. */
export interface TemplateSource {
  /** As the plan has them: `params`, `args` and `kwargs`, or the `list` of a `for_each`. */
  readonly values: JsonObject
  /** Present when an algorithm reads the `params`. */
  readonly manifest?: AlgorithmManifest
  readonly isProse?: boolean
  /** Where the value at these steps is written. */
  readonly locate: (steps: Template['path']) => DocumentPath
}

export function findTemplates(source: TemplateSource, site: Omit<TemplateSite, 'path'>): Template[] {
  const [templates, bound]: [Template[], Template[]] = [[], []]
  const visit = (value: JsonValue, path: Template['path']): void => {
    if (typeof value === 'object' && value !== null)
      for (const [key, item] of Object.entries(value))
        visit(item, [...path, Array.isArray(value) ? Number(key) : key])
    if (typeof value !== 'string' || !mayHoldReference(value)) return
    const read = readText(value, path, source, { ...site, path: source.locate(path) })
    if (read?.language === 'bound') bound.push(...boundValues({ path, parts: read.parts }))
    else if (read !== null && read.parts[0] !== value) templates.push({ path, parts: read.parts })
  }
  visit(source.values, [])
  // Bound values join the param `parameters`, which may be a reference itself, so they are filled in last.
  return [...templates, ...bound]
}

/** Returns null for a text that stays as it is written. */
function readText(
  text: string,
  path: Template['path'],
  { manifest, isProse, values }: TemplateSource,
  site: TemplateSite,
): { readonly language: Language; readonly parts: Template['parts'] } | null {
  const { scope, problems } = site
  const warn = (message: string): void => problems.add({ code: 'plain_braces', message, path: site.path })
  if (manifest?.algo_name === pythonStepAlgorithm && path[1] !== 'params' && path[1] !== 'args') {
    if (path[1] === 'code' && scope.opensReference(text))
      warn('${{ … }} stays text in code; put it under params, and read the value from there')
    return null
  }
  const steps = path
    .slice(1)
    .map((step, depth) =>
      depth === 0 && manifest !== undefined ? canonicalParamName(manifest, String(step)) : step,
    )
  const schemas = steps.reduce(below, withBranches([manifest?.params]))
  // A list in this place would bring whole pieces of code as its items.
  const declared = languageOf(below(schemas, 0)) === 'text' ? languageOf(schemas) : 'code'
  const language = isProse === true ? 'prose' : declared
  // Code has braces of its own, and takes no references.
  if (language !== 'code') reportNearMisses(text, site)
  if (!text.includes('${{')) return null
  const params = isMapping(values['params']) ? values['params'] : {}
  if (manifest?.algo_name === 'algo_local_http' && steps.length === 1 && steps[0] === 'body')
    return { language, parts: readBody(text, readMediaType(params['headers']), site) }
  const parts = readTemplate(text, language, site)
  const late = placeholdersOf({ path, parts }).find(isLateReference)
  const isLoaded = pinsModel(manifest?.algo_name ?? '') && steps[0] === 'model'
  const fault = late === undefined || language !== 'text' ? null : lateFault(schemas, isLoaded)
  if (late !== undefined && fault !== null)
    problems.add({ code: 'invalid_value', message: `${referenceName(late)} ${fault}`, path: site.path })
  if (/^algo_local_(wait_)?http$/.test(manifest?.algo_name ?? '') && steps[0] === 'path')
    return { language, parts: placeInUrlPath(parts, site) }
  if (manifest?.algo_name === 'algo_local_write_sql' && steps[0] === 'table')
    return { language, parts: keepInQuotes(parts) }
  const isArgument = manifest?.params.properties[String(steps[0])]?.['x-arguments'] === true
  return { language, parts: isArgument ? markArgumentStart(parts, params['allow_options'], site) : parts }
}

function readBody(text: string, mediaType: string | null, site: TemplateSite): Template['parts'] {
  const language = bodyLanguageOf(mediaType, text)
  const parts = readTemplate(text, language ?? 'text', site)
  const isFreeText = (part: Template['parts'][number]): boolean => {
    if (typeof part === 'string' || part.place === 'whole') return false
    const declared = isLateReference(part) ? null : site.scope.find(part)
    return declared === null || (part.scope === 'parameters' && declared.type === 'string' && !declared.enum)
  }
  if (language === null && mediaType !== null && mediaType !== 'text/plain' && parts.some(isFreeText)) {
    const message = `references are not encoded for ${mediaType}, so a value can change the structure of this body; use JSON, XML or a form, or build the whole body in a Python operator`
    site.problems.add({ code: 'unencoded_reference', message, path: site.path })
  }
  return parts
}

/** A value within the quotes of a table's name must not close them. */
function keepInQuotes(parts: Template['parts']): Template['parts'] {
  let written = ''
  return parts.map((part): Template['parts'][number] => {
    if (typeof part === 'string') {
      written += part
      return part
    }
    const open = /["`]/.exec(written.replace(/^(?:[^"`]|"[^"]*"|`[^`]*`)*/, ''))?.[0]
    return open === undefined ? part : { ...part, encoding: open === '"' ? 'double_quoted' : 'backticked' }
  })
}

/** A value within a request's path must not lead to another resource, unless the author has listed it in an enum. */
function placeInUrlPath(parts: Template['parts'], { scope }: TemplateSite): Template['parts'] {
  let isQuery = false
  return parts.map((part): Template['parts'][number] => {
    if (typeof part === 'string') isQuery ||= part.includes('?')
    if (typeof part === 'string' || part.place === 'whole') return part
    if (isQuery) return { ...part, place: 'url_query' }
    return isLateReference(part) || scope.find(part)?.enum === undefined
      ? { ...part, place: 'url_segment' }
      : part
  })
}

/** A value must not turn an argument into an option, unless the author has listed it in an enum or in `allowed`. */
function markArgumentStart(
  parts: Template['parts'],
  allowed: JsonValue | undefined,
  { scope }: TemplateSite,
): Template['parts'] {
  const options = Array.isArray(allowed) ? allowed.filter((each) => typeof each === 'string') : []
  const firstText = parts.findIndex((part) => typeof part === 'string')
  return parts.map((part, at) =>
    typeof part === 'string' || (firstText >= 0 && at > firstText) || scope.find(part)?.enum !== undefined
      ? part
      : { ...part, startsArgument: true, ...(options.length > 0 && { options }) },
  )
}

/** Why a value that is known only while the run is under way cannot stand in this place; null if it can. */
function lateFault(schemas: readonly JsonObject[], isLoadedModel: boolean): string | null {
  const tooLate = (what: string): string =>
    `is known only while the run is under way, but ${what} is fixed when the run is created; use a parameter, or pass the value to another DAG with run`
  if (isLoadedModel) return tooLate('a model')
  if (schemas.some((schema) => schema['format'] === 'dataset-id')) return tooLate('a data set')
  if (schemas.some((schema) => schema['x-connection'] === true)) return tooLate('a connection')
  return schemas.some(mayHoldCode)
    ? 'would bring code or SQL with it here; write the structure out, and refer to single values inside it'
    : null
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
