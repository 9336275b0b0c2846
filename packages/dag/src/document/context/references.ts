/** The spelling of `${{ … }}`. What a reference leads to is decided by `ParameterScope` and `LateScope`. */
import type { JsonValue, Reference } from '@celeriac/core'

export const braces = /(\$?\$\{\{[^{}\n]{0,200}\}\})/
export const earlyBraces = /\$\{\{\s*(?:parameters|run)\./
export const lateBraces = /\$\{\{\s*(?:operators\.|item\b)/

const early = /^\$\{\{\s*(parameters|run)\.(\w+(?:\.(?:minus|plus)_\w+)?(?:\.\w+)?)\s*\}\}$/
const late = /^\$\{\{\s*(operators(?=\.)|item)(?:\.([^{}]*[^{}\s]))?\s*\}\}$/

/** Returns null unless the whole text is one reference. */
export function parseReference(text: string): Reference | null {
  const [, scope, name = ''] = early.exec(text) ?? late.exec(text) ?? []
  return scope === undefined ? null : referenceTo(scope as Reference['scope'], name)
}

/** The reference that arithmetic such as `${{ run.due_date - 3 days }}` stands for. */
export function suggestShift(text: string): string | undefined {
  const [, name, sign, count, unit = 'd'] =
    /^\$\{\{\s*(run\.\w+|parameters\.\w+(?=.*[a-z]\s*\}))\s*([-+])\s*(\d+)\s*(?:([wdhm])(?:(?:eek|ay|our|inute)s?)?\s*)?\}\}$/.exec(
      text,
    ) ?? []
  return name && `\${{ ${name}.${sign === '-' ? 'minus' : 'plus'}_${count}${unit} }}`
}

/** The names of parameters and of a run's values have no dots, so a dot there begins a part of a date. */
export function referenceTo(scope: Reference['scope'], name: string): Reference {
  const dot = scope === 'run' || scope === 'parameters' ? name.indexOf('.') : -1
  return dot < 0 ? { scope, name } : { scope, name, part: name.slice(dot + 1) }
}

/** The references in all texts within the value, without the escaped ones. */
export function listReferences(value: JsonValue): Reference[] {
  if (typeof value === 'object' && value !== null) return Object.values(value).flatMap(listReferences)
  return typeof value === 'string' ? value.split(braces).flatMap((piece) => parseReference(piece) ?? []) : []
}

type Ids = Pick<ReadonlySet<string>, 'has'>

/** The id at the start of `ID.NAME`. Ids and names may both hold dots, so the longest id that fits is meant. */
export function leadingId(name: string, ids: Ids): string | null {
  for (let dot = name.lastIndexOf('.', 200); dot > 0; dot = name.lastIndexOf('.', dot - 1))
    if (ids.has(name.slice(0, dot))) return name.slice(0, dot)
  return null
}

/** The text with other ids in its references to operators. */
export const renameInReferences = (text: string, ids: Ids, renamed: (id: string) => string): string =>
  text
    .split(braces)
    .map((piece) => {
      const reference = parseReference(piece)
      const id = reference?.scope === 'operators' ? leadingId(reference.name, ids) : null
      return id === null ? piece : piece.replace(`operators.${id}`, () => `operators.${renamed(id)}`)
    })
    .join('')
