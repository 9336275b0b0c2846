import type { JsonObject, JsonValue } from './json.ts'
import { isLateReference, type Reference } from './run-context.ts'

/** A reference within a text, with the kind of place that it stands in. The place decides how a value is written. */
export interface Placeholder extends Reference {
  /** `complement` is like `whole`, but stands for 1 minus the value. */
  readonly place:
    | 'whole'
    | 'complement'
    | 'text'
    | 'path'
    | 'host'
    | 'url_segment'
    | 'url_query'
    | 'sql_value'
    | 'sql_string'
  /** The SQL is of a dialect whose escapes are not known, so a text that would need one cannot be written. */
  readonly isForeign?: boolean
  /** The value begins an argument of a program, where a leading hyphen would make it an option. */
  readonly startsArgument?: true
}

/** A text of an operator that refers to values of the run. It was taken apart when the document was read. */
export interface Template {
  /** The steps from the operator's details to the text. The first is `params`, `args`, `kwargs` or `list`. */
  readonly path: readonly (string | number)[]
  readonly parts: readonly (string | Placeholder)[]
}

export const placeholdersOf = ({ parts }: Template): Placeholder[] =>
  parts.filter((part) => typeof part !== 'string')

/** Whether the text can be filled in only while the run is under way. */
export const isLateTemplate = (template: Template): boolean => placeholdersOf(template).some(isLateReference)

interface Templated {
  readonly templates?: readonly Template[]
}

/** The references of an operator, including those of its `for_each` list. */
export const placeholdersIn = (operator: Templated & { readonly forEach?: Templated }): Placeholder[] =>
  [...(operator.templates ?? []), ...(operator.forEach?.templates ?? [])].flatMap(placeholdersOf)

/** 1 minus a number, rounded so that 1 - 0.7 is 0.3. Other values are left for the schema to judge. */
export const complementOf = (value: JsonValue): JsonValue =>
  typeof value === 'number' ? Number((1 - value).toFixed(15)) : value

const itemsOf = (value: JsonValue): readonly JsonValue[] => (Array.isArray(value) ? value : [value])
const asText = (value: JsonValue): string => (typeof value === 'string' ? value : JSON.stringify(value))

/** Says why the value would not stay a value at this place, or returns null if it would. */
export function placementFault(placeholder: Placeholder, value: JsonValue): string | null {
  const { place, isForeign, startsArgument } = placeholder
  const misshapen = isLateReference(placeholder) ? shapeFault(place, value) : null
  if (misshapen !== null) return misshapen
  const items = itemsOf(value)
  const has = (pattern: RegExp): boolean => items.some((item) => pattern.test(asText(item)))
  if (place === 'complement' && !(typeof value === 'number' && value > 0 && value < 1))
    return 'is a share, so it must be a number between 0 and 1'
  // Two colons chain URLs in fsspec, and Spark expands patterns in paths.
  if (place === 'path' && has(/(^|\/)\.\.?(\/|$)|::|[%?#*[{\\\p{Cc}]/u))
    return 'is part of a path, so it cannot contain "." or ".." as a segment, a control character, or any of % ? # * [ { \\ ::'
  if (place === 'url_segment' && has(/^\.{0,2}$/))
    return `is part of a URL's path, so it cannot be empty, "." or ".."`
  if (place === 'host' && has(/[^\w.:-]|::/))
    return "is part of a URL's host, so it can contain only letters, digits, dots, hyphens, underscores and a port"
  if (place === 'sql_value' && items.length === 0) return 'cannot be empty, because SQL has no empty list'
  // An empty value would leave the start of the argument to the text after it.
  if (startsArgument && has(place === 'whole' ? /^-/ : /^(-|$)/))
    return `begins an argument of a command, so it cannot ${place === 'whole' ? '' : 'be empty or '}start with "-"; write the option before it, as in --name=\${{ … }}`
  // Spark replaces ${…} even inside of a quoted text.
  if (isForeign === true && has(/['\\${}\p{Cc}]/u))
    return "is part of another system's SQL, so it cannot contain ', $, braces, a backslash or a control character"
  return null
}

const placeNames = {
  path: 'a path',
  host: "a URL's host",
  url_segment: "a URL's path",
  url_query: "a URL's query",
  sql_string: 'a quoted SQL text',
}

/** A parameter has a declared type. An item or a value from upstream may be any JSON. */
function shapeFault(place: Placeholder['place'], value: JsonValue): string | null {
  if (place === 'whole' || place === 'complement' || place === 'text') return null
  const items = itemsOf(value)
  if (place !== 'sql_value' && typeof value === 'object')
    return `is part of ${placeNames[place]}, so it must be a string, a number or a boolean`
  if (items.some((item) => typeof item === 'object' && item !== null))
    return 'is a value in SQL, so it cannot be or hold a mapping or a nested list'
  const isBroken = items.some(
    (item) => typeof item === 'string' && (item.includes('\0') || /\p{Cs}/u.test(item)),
  )
  return isBroken ? 'cannot contain a NUL or half of a surrogate pair' : null
}

const sqlString = (value: JsonValue): string => asText(value).replaceAll("'", "''")

function sqlValue(value: JsonValue): string {
  if (typeof value === 'string') return `'${sqlString(value)}'`
  // After a minus sign, a bare negative number would begin a comment.
  return typeof value === 'number' && value < 0 ? `(${value})` : asText(value)
}

function written({ place }: Placeholder, value: JsonValue): string {
  if (place === 'sql_value') return ` ${itemsOf(value).map(sqlValue).join(', ')} `
  if (place === 'url_query' || place === 'url_segment') return encodeURIComponent(asText(value))
  return place === 'sql_string' ? sqlString(value) : asText(value)
}

/** A copy through JSON also separates what YAML aliases share. */
const copyOf = <T extends JsonValue>(value: T): T =>
  typeof value === 'object' ? (JSON.parse(JSON.stringify(value)) as T) : value

type ValueOf = (placeholder: Placeholder) => JsonValue

function filled({ parts }: Template, valueOf: ValueOf): JsonValue {
  const [first] = parts
  if (typeof first === 'object' && first.place === 'whole') return copyOf(valueOf(first))
  if (typeof first === 'object' && first.place === 'complement') return complementOf(valueOf(first))
  return parts.map((part) => (typeof part === 'string' ? part : written(part, valueOf(part)))).join('')
}

/**
 * Returns a copy of `details` with the templates filled in. Values are never searched for references themselves. They
 * must have passed `placementFault`.
 */
export function fillTemplates<T extends JsonObject>(
  details: T,
  templates: readonly Template[],
  valueOf: ValueOf,
): T {
  type Branch = Record<string | number, unknown>
  // Bound values go into a mapping that the document may have left out. If it is no mapping, validation reports that.
  const openBranch = (parent: Branch, step: string | number): Branch => {
    const branch = (parent[step] ??= {})
    return typeof branch === 'object' ? (branch as Branch) : {}
  }
  const copy = copyOf(details)
  for (const template of templates) {
    const parent = template.path.slice(0, -1).reduce<Branch>((branch, step) => openBranch(branch, step), copy)
    parent[template.path.at(-1) ?? ''] = filled(template, valueOf)
  }
  return copy
}
