/** Applies the rules of `stored-secrets.ts` to the values of a document. */
import type { JsonObject, JsonValue } from '../encoding/json.ts'
import { maskSpans } from './secret-patterns.ts'
import { findInFile, findInText } from './stored-secrets.ts'

export const hideInFile = (path: string, text: string): string =>
  maskSpans(
    text,
    findInFile(path, text).map(({ span }) => span),
  )

type Path = readonly (string | number)[]

interface HideOptions {
  /** Returns false to leave a secret as it is. `line` counts within the value. */
  readonly onSecret?: (secret: string, path: Path, line: number) => boolean
}

/** These keys hold the value of whatever their mapping describes, such as a parameter. */
const valueKeys = new Set(['default', 'value', 'enum', 'was', 'is', 'values'])

/** Returns a copy in which `***` replaces each secret. */
export function hideStoredSecrets<T>(value: T, { onSecret = () => true }: HideOptions = {}): T {
  const path: (string | number)[] = []
  function hideText(text: string, name: string): string {
    const found =
      name === 'code' || name.endsWith('.code')
        ? findInFile('code.py', text)
        : findInText(text, text.startsWith('--') ? '' : name).map((span) => ({ span, line: 1 }))
    const hidden = found.filter(({ span, line }) => onSecret(text.slice(...span), path, line))
    return hidden.length === 0
      ? text
      : maskSpans(
          text,
          hidden.map(({ span }) => span),
        )
  }
  function hideAt(step: string | number, part: JsonValue, name: string): JsonValue {
    path.push(step)
    const hidden = hide(part, name)
    path.pop()
    return hidden
  }
  function hide(part: JsonValue, name: string): JsonValue {
    if (typeof part === 'string') return hideText(part, name)
    if (typeof part !== 'object' || part === null) return part
    if (Array.isArray(part))
      return part.map((item: JsonValue, index) => {
        // The argument after `--password` is its value.
        const option: unknown = part[index - 1]
        return hideAt(index, item, typeof option === 'string' && /^--?[\w-]+$/.test(option) ? option : name)
      })
    const { name: ownName, field } = part as JsonObject
    const described = [ownName, field].find((each) => typeof each === 'string') ?? name
    return Object.fromEntries(
      Object.entries(part).map(([key, item]) => [
        key,
        hideAt(key, item, valueKeys.has(key) ? described : key),
      ]),
    )
  }
  return hide(value as JsonValue, '') as T
}

export function hasStoredSecrets(value: unknown): boolean {
  let isFound = false
  hideStoredSecrets(value, { onSecret: () => (isFound = true) })
  return isFound
}
