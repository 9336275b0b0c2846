/** Reads and writes JSON text as Python does: 1.0 is a float, integers keep their digits, and keys keep their order. */
import type { JsonObject, JsonValue } from './json.ts'
import { exactEntries, exactItems, isLongInteger, listForm, mappingForm, type Exact } from './value-form.ts'

/** A deeper text gets no form, so that it cannot exhaust the stack. */
const maxDepth = 500
const tokenPattern = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[^\s"[\]{},:]+/g

/** Throws SyntaxError. Node.js 20 does not show a reviver the text of a number, so the tokens are read here. */
export function parseExact(json: string): Exact {
  const parsed = JSON.parse(json) as JsonValue
  const tokens = json.match(tokenPattern) ?? []
  let depth = 0
  for (const token of tokens) {
    depth += Number(token === '[' || token === '{') - Number(token === ']' || token === '}')
    if (depth > maxDepth) return { value: parsed, form: null }
  }
  let next = 0
  const read = (): Exact => {
    const token = tokens[next++] ?? ''
    if (token === '[') {
      const items: Exact[] = []
      while (tokens[next] !== ']') items.push(read())
      next++
      return { value: items.map(({ value }) => value), form: listForm(items.map(({ form }) => form)) }
    }
    if (token !== '{')
      return /^[-\d]/.test(token) ? readNumber(token) : { value: JSON.parse(token) as JsonValue, form: null }
    const entries = new Map<string, Exact>()
    while (tokens[next] !== '}') entries.set(read().value as string, read())
    next++
    return {
      value: Object.fromEntries([...entries].map(([key, { value }]) => [key, value])),
      form: mappingForm([...entries].map(([key, { form }]) => [key, form])),
    }
  }
  return read()
}

function readNumber(token: string): Exact {
  const number = Number(token)
  if (/[.e]/i.test(token)) return { value: number + 0, form: floatForm(number) }
  return number === 0 || String(number) === token
    ? { value: number + 0, form: null }
    : { value: token, form: 'integer' }
}

export const floatForm = (number: number): string => (Object.is(number, -0) ? 'negative_zero' : 'float')

/** If the form `float` is `ignored`, 1.0 is written as 1. If `integer` is, a long integer is written as text. */
export function stringifyExact({ value, form }: Exact, ignored?: 'float' | 'integer'): string {
  if (form == null || value === null) return JSON.stringify(value)
  if (Array.isArray(value))
    return `[${exactItems({ value, form })
      .map((item) => stringifyExact(item, ignored))
      .join(',')}]`
  if (typeof value === 'object') {
    const entries = exactEntries({ value: value as JsonObject, form })
    return `{${entries.map(([key, item]) => `${JSON.stringify(key)}:${stringifyExact(item, ignored)}`).join(',')}}`
  }
  if (ignored !== 'integer' && isLongInteger({ value, form })) return String(value)
  const digits = typeof form === 'string' ? /^integer (-?[1-9]\d*)$/.exec(form)?.[1] : undefined
  if (digits !== undefined && Number(digits) === value) return ignored === 'integer' ? `"${digits}"` : digits
  const text = JSON.stringify(value)
  if (ignored === 'float') return text
  if (form === 'negative_zero' && value === 0) return '-0.0'
  return form === 'float' && /^-?\d+$/.test(text) ? `${text}.0` : text
}

/** Whether the value's JSON text depends on its form. */
export const needsForm = (exact: Exact): boolean =>
  exact.form != null && stringifyExact(exact) !== JSON.stringify(exact.value)

/** Whether JavaScript may have rounded this integer. Round ones such as 1e18 are meant, and larger ones print as floats. */
export const looksRounded = (value: JsonValue): boolean =>
  typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d{10,}[1-9]0*$/.test(String(value))

/**
 * A parameter of a run accepts text that spells its value. So values that need their form are handed on as such text.
 * A number that `looksRounded` is trusted only as text, so it stays a number if it comes from a client.
 */
export const spellParameters = (
  value: JsonObject,
  form: Exact['form'],
  { isFromClient = false } = {},
): JsonObject =>
  Object.fromEntries(
    exactEntries({ value, form }).map(([name, each]) => {
      const items = [each.value].flat()
      const needsText = needsForm(each) || (!isFromClient && items.some(looksRounded))
      return [
        name,
        needsText && items.every((item) => typeof item !== 'object') ? stringifyExact(each) : each.value,
      ]
    }),
  )
