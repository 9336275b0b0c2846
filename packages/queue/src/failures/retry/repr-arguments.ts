/**
 * Reads arguments back from the text that Celery's `saferepr` made of them. That text is not Python source: long strings and
 * deep containers are cut with `...`, and quotes are escaped but backslashes are not. Anything ambiguous is refused.
 */
import { isTaskObject, type TaskObject, type TaskValue } from '@celeriac/celery'
import { maskedValue } from '@celeriac/core'
import { parseExactJson } from './exact-json.ts'

/** `\'` before a delimiter could also be a backslash that ends the string. */
const string = String.raw`'(?:[^'\\]|\\'(?![,:)\]}]))*'`
const token = new RegExp(
  String.raw`${string}|-?\d+(?:\.\d+)?(?:e[+-]\d+)?|None|True|False|,\)|[()[\]{},: ]`,
  'gy',
)
const asJson: Readonly<Record<string, string>> = {
  None: 'null',
  True: 'true',
  False: 'false',
  '(': '[',
  ')': ']',
  ',)': ']',
}

/** Returns null unless both texts are complete and hold only JSON's types. Serialize the values with `stringifyExactJson`. */
export function parseReprArguments(
  argsText: string,
  kwargsText: string,
): { readonly args: readonly TaskValue[]; readonly kwargs: TaskObject } | null {
  const [args, kwargs] = [parseRepr(argsText), parseRepr(kwargsText)]
  return Array.isArray(args) && isTaskObject(kwargs) ? { args: args as readonly TaskValue[], kwargs } : null
}

function parseRepr(text: string): TaskValue | undefined {
  // The history masks secrets, and replaces characters that it cannot store.
  if (text.includes(maskedValue) || text.includes('\ufffd')) return undefined
  const tokens = text.match(token) ?? []
  if (tokens.join('') !== text || tokens.some((each) => each.endsWith("...'"))) return undefined
  const json = tokens.map((each) =>
    each.startsWith("'") ? JSON.stringify(each.slice(1, -1).replaceAll("\\'", "'")) : (asJson[each] ?? each),
  )
  // Sets and keys other than strings are not JSON. The parser below would accept a number as a key.
  if (json.some((each, index) => each === ':' && json[index - 1]?.startsWith('"') !== true)) return undefined
  try {
    return parseExactJson(json.join(''))
  } catch {
    return undefined
  }
}
