/**
 * PostgreSQL refuses two things that JSON allows: the character U+0000 and halves of surrogate pairs. They come in with
 * tracebacks and log text of user code, and must not make an engine batch fail for ever: both become U+FFFD.
 */
const suspicious = /\\u(?:0000|d[89a-f][0-9a-f]{2})/i
const unstorable = /\0|[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/g

/** The value itself, or a copy without what PostgreSQL refuses, together with its JSON. */
export function encodeStorable<T>(value: T): { readonly value: T; readonly json: string } {
  const json = JSON.stringify(value)
  // Well-formed pairs are not escaped by JSON.stringify, so this hits rarely, and then for a reason. To look for the two
  // characters first is much cheaper, and batches are long.
  if (!json.includes('\\u') || !suspicious.test(json)) return { value, json }
  const replaced = replaceUnstorable(value) as T
  return { value: replaced, json: JSON.stringify(replaced) }
}

/** `JSON.stringify`, in a form that PostgreSQL takes. */
export const storableJson = (value: unknown): string => encodeStorable(value).json

/** The value itself, or a copy without what PostgreSQL refuses. */
export const storable = <T>(value: T): T => (value === undefined ? value : encodeStorable(value).value)

export const storableText = (text: string): string => text.replace(unstorable, '\ufffd')

function replaceUnstorable(value: unknown): unknown {
  if (typeof value === 'string') return storableText(value)
  if (Array.isArray(value)) return value.map(replaceUnstorable)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([key, member]) => [storableText(key), replaceUnstorable(member)]),
  )
}
