/**
 * Reads arguments back from the text that Celery's `saferepr` or `javascriptRepr` made of them. That text is not source code: long strings and
 * deep containers are cut with `...`, and quotes are escaped but backslashes are not. Anything ambiguous is refused.
 */
import { isTaskObject, type TaskObject, type TaskValue } from '@celeriac/celery'
import { maskedValue } from '@celeriac/core'
import { parseExactJson } from './exact-json.ts'

/** `\'` before a delimiter could also be a backslash that ends the string. */
const string = String.raw`'(?:[^'\\]|\\'(?![,:)\]}]| \}))*'`
const bareKey = String.raw`(?<=[{,] )[A-Za-z_$][\w$]*(?=: )`
const token = new RegExp(
  String.raw`${string}|${bareKey}|-?\d+(?:n|(?:\.\d+)?(?:e[+-]\d+)?)|None|True|False|null|true|false|,\)|[()[\]{},: ]`,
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
  const isJavaScript = tokens.some((each, index) => each === '{' && tokens[index + 1] === ' ')
  const json = tokens.map((each, index) => {
    if (each.startsWith("'")) return JSON.stringify(each.slice(1, -1).replaceAll("\\'", "'"))
    if (isJavaScript && tokens[index + 1] === ':' && /^[A-Za-z_$]/.test(each)) return JSON.stringify(each)
    return asJson[each] ?? each.replace(/(?<=\d)n$/, '')
  })
  // Sets and keys other than strings are not JSON. The parser below would accept a number as a key.
  if (json.some((each, index) => each === ':' && json[index - 1]?.startsWith('"') !== true)) return undefined
  try {
    return parseExactJson(json.join(''))
  } catch {
    return undefined
  }
}
