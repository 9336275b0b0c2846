/**
 * A value travels as plain JSON with a form beside it, which holds what JavaScript and jsonb would lose. See ADR 0039.
 * The twin of this module is `celeriac/values/forms.py`. Both pass test/data/value-forms.json.
 */
import type { JsonObject, JsonValue } from './json.ts'

/**
 * For a scalar, a word such as `float`. For a list or mapping, the forms of its parts under `.KEY` and `each`, and the
 * `order` of its keys. Null if the JSON says it all. Readers ignore a form that does not fit its value.
 */
export type ValueForm = string | JsonObject | null

export interface Exact<T extends JsonValue = JsonValue> {
  readonly value: T
  readonly form?: ValueForm | undefined
}

const isBranch = (form: JsonValue | undefined): form is JsonObject =>
  typeof form === 'object' && form !== null && !Array.isArray(form)

/** The form of the part at these steps. */
export function partOf(form: ValueForm | undefined, ...steps: readonly (string | number)[]): ValueForm {
  let part: JsonValue | undefined = form
  for (const step of steps) part = isBranch(part) ? part[`.${step}` in part ? `.${step}` : 'each'] : null
  return typeof part === 'string' || isBranch(part) ? part : null
}

type Parts = readonly (readonly [key: string | number, form: ValueForm | undefined])[]

/** Takes all parts of a list or mapping. The form that most of them share is written once. */
export function joinParts(parts: Parts): JsonObject | null {
  if (parts.every(([, form]) => form == null)) return null
  const texts = parts.map(([, form]) => JSON.stringify(form ?? null))
  const counts = new Map<string, number>()
  for (const text of texts) counts.set(text, (counts.get(text) ?? 0) + 1)
  const [usual = 'null'] = [...counts].find(([, count]) => count > Math.max(2, parts.length / 2)) ?? []
  const others = parts.filter((_, index) => texts[index] !== usual)
  return {
    ...(usual !== 'null' && { each: JSON.parse(usual) as ValueForm }),
    ...Object.fromEntries(others.map(([key, form]) => [`.${key}`, form ?? null])),
  }
}

export const listForm = (forms: readonly (ValueForm | undefined)[]): JsonObject | null =>
  joinParts([...forms.entries()])

export const mappingForm = (parts: Parts): JsonObject | null =>
  parts.length < 2 ? joinParts(parts) : { ...joinParts(parts), order: parts.map(([key]) => String(key)) }

/** The entries of a mapping in their written order. */
export function exactEntries({ value, form }: Exact<JsonObject>): [string, Exact][] {
  const order: readonly JsonValue[] = isBranch(form) && Array.isArray(form['order']) ? form['order'] : []
  return [...new Set([...order, ...Object.keys(value)])].flatMap((key): [string, Exact][] => {
    if (typeof key !== 'string' || !Object.hasOwn(value, key) || value[key] === undefined) return []
    return [[key, { value: value[key], form: partOf(form, key) }]]
  })
}

export const exactItems = ({ value, form }: Exact<readonly JsonValue[]>): Exact[] =>
  value.map((item, index) => ({ value: item, form: partOf(form, index) }))

/** An integer that a double would round travels as its digits, so a reader that knows no forms cannot round it. */
export const hasLongDigits = (value: JsonValue): value is string =>
  typeof value === 'string' && /^-?[1-9]\d{15,}$/.test(value) && !Number.isSafeInteger(Number(value))

export const isLongInteger = ({ value, form }: Exact): boolean => form === 'integer' && hasLongDigits(value)

/** Returns a copy of `form` with other forms at the given paths. */
export function replaceParts(
  form: ValueForm | undefined,
  changes: readonly (readonly [path: readonly (string | number)[], form: ValueForm | undefined])[],
): ValueForm {
  type Branch = Record<string, JsonValue>
  // Each branch is copied once, however many changes lead through it.
  const copies = new Set<ValueForm>()
  const open = (part: ValueForm): Branch => {
    const copy = copies.has(part) ? (part as Branch) : { ...(isBranch(part) && part) }
    copies.add(copy)
    return copy
  }
  let root = form ?? null
  for (const [path, part = null] of changes) {
    if (part === partOf(root, ...path)) continue
    let branch = (root = open(root))
    for (const step of path.slice(0, -1)) branch = branch[`.${step}`] = open(partOf(branch, step))
    branch[`.${path.at(-1)}`] = part
  }
  return root
}

/** Whether code would get the same from both. The order of keys counts only if both have it recorded. */
export function isSameExact(one: Exact, other: Exact): boolean {
  const [a, b] = [one.value, other.value]
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null)
    return a === b && ((one.form ?? null) === (other.form ?? null) || (typeof a === 'number' && a % 1 !== 0))
  const notes = (name: string): JsonValue[] =>
    [one, other].map(({ form }) => (isBranch(form) ? (form[name] ?? null) : null))
  for (const name of ['type', 'keys', 'order']) {
    const [mine = null, theirs = null] = notes(name)
    if (name === 'order' && (mine === null || theirs === null)) continue
    if (!isSameExact({ value: mine }, { value: theirs })) return false
  }
  const [entries, others] = [Object.entries(a), new Map(Object.entries(b))]
  return (
    Array.isArray(a) === Array.isArray(b) &&
    entries.length === others.size &&
    entries.every(
      ([key, value]) =>
        others.has(key) &&
        isSameExact(
          { value, form: partOf(one.form, key) },
          { value: others.get(key) ?? null, form: partOf(other.form, key) },
        ),
    )
  )
}
