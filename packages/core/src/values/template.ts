import { encodeText, encodingFault, type TextEncoding } from '../encoding/text-encoding.ts'
import { stringifyExact } from '../encoding/exact-json.ts'
import type { JsonObject, JsonValue } from '../encoding/json.ts'
import { isLateReference, type Reference } from '../runs/run-context.ts'
import { exactItems, isLongInteger, replaceParts, type Exact } from '../encoding/value-form.ts'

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
  /** The options that the author allows there. */
  readonly options?: readonly string[]
  /** The text has a syntax of its own, as the body of an HTTP request or a quoted table name does. */
  readonly encoding?: TextEncoding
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
  const { place, isForeign, startsArgument, options = [], encoding } = placeholder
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
  const isOption = (text: string): boolean =>
    (place === 'whole' ? /^-/ : /^(-|$)/).test(text) && !options.includes(text.split('=')[0] ?? '')
  if (startsArgument && items.map(asText).some(isOption))
    return `begins an argument of a command, so it cannot ${place === 'whole' ? '' : 'be empty or '}start with "-"; write the option before it, as in --name=\${{ … }}, or list it in allow_options`
  // Spark replaces ${…} even inside of a quoted text.
  if (isForeign === true && has(/['\\${}\p{Cc}]/u))
    return "is part of another system's SQL, so it cannot contain ', $, braces, a backslash or a control character"
  return encoding === undefined ? null : encodingFault(encoding, asText(value))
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

const sqlString = (text: string): string => text.replaceAll("'", "''")

function sqlValue({ value, form }: Exact): string {
  if (typeof value === 'string' && !isLongInteger({ value, form })) return `'${sqlString(value)}'`
  const text = asText(value)
  // After a minus sign, a bare negative number would begin a comment.
  return text.startsWith('-') ? `(${text})` : text
}

function written({ place }: Placeholder, exact: Exact, keepsFloats: boolean): string {
  const { value, form } = exact
  if (place === 'sql_value')
    return ` ${(Array.isArray(value) ? exactItems({ value, form }) : [exact]).map(sqlValue).join(', ')} `
  const text = typeof value === 'string' ? value : stringifyExact(exact, keepsFloats ? undefined : 'float')
  if (place === 'url_query' || place === 'url_segment') return encodeURIComponent(text)
  return place === 'sql_string' ? sqlString(text) : text
}

/** A copy through JSON also separates what YAML aliases share. */
const copyOf = <T extends JsonValue>(value: T): T =>
  typeof value === 'object' ? (JSON.parse(JSON.stringify(value)) as T) : value

type ExactOf = (placeholder: Placeholder) => Exact

function filled({ parts }: Template, exactOf: ExactOf, keepsFloats: boolean): Exact {
  const [first] = parts
  if (typeof first === 'object' && first.place === 'whole') return exactOf(first)
  if (typeof first === 'object' && first.place === 'complement')
    return { value: complementOf(exactOf(first).value) }
  return {
    value: parts
      .map((part) => {
        if (typeof part === 'string') return part
        const text = written(part, exactOf(part), keepsFloats)
        return part.encoding === undefined ? text : encodeText(part.encoding, text)
      })
      .join(''),
  }
}

/** As `fillExact`, for checks that need no forms. */
export const fillTemplates = <T extends JsonObject>(
  details: T,
  templates: readonly Template[],
  valueOf: (placeholder: Placeholder) => JsonValue,
): T => fillExact({ value: details }, templates, (placeholder) => ({ value: valueOf(placeholder) })).value

/**
 * Returns a copy of `details` with the templates filled in. Values are never searched for references themselves. They
 * must have passed `placementFault`. With `keepsFloats`, 1.0 is written as 1.0 inside a text, and otherwise as 1.
 */
export function fillExact<T extends JsonObject>(
  details: Exact<T>,
  templates: readonly Template[],
  exactOf: ExactOf,
  keepsFloats = false,
): Exact<T> {
  type Branch = Record<string | number, unknown>
  // Bound values go into a mapping that the document may have left out. If it is no mapping, validation reports that.
  const openBranch = (parent: Branch, step: string | number): Branch => {
    const branch = (parent[step] ??= {})
    return typeof branch === 'object' ? (branch as Branch) : {}
  }
  const copy = copyOf(details.value)
  const forms = templates.map((template) => {
    const { value, form } = filled(template, exactOf, keepsFloats)
    const parent = template.path.slice(0, -1).reduce<Branch>((branch, step) => openBranch(branch, step), copy)
    parent[template.path.at(-1) ?? ''] = copyOf(value)
    return [template.path, form] as const
  })
  return { value: copy, form: replaceParts(details.form, forms) }
}
