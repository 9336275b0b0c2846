import {
  isLateReference,
  placementFault,
  referenceName,
  type JsonObject,
  type Placeholder,
  type Reference,
  type Template,
} from '@celeriac/core'
import { show } from '../../values/show-value.ts'
import { type BodyLanguage, placesInBody } from './body-places.ts'
import type { ValueTerms } from './declared-parameters.ts'
import { intendedReference } from './near-misses.ts'
import type { TemplateSite } from './parameter-scope.ts'
import { braces, parseReference, suggestShift } from './references.ts'
import { type SqlToken, sqlTokens } from './sql-tokens.ts'
import { placesInText } from './text-places.ts'

/** What a text is to the algorithm that reads it. `bound` is SQL whose values the algorithm binds itself, and `prose` holds no paths. */
export type Language = 'text' | 'prose' | 'duckdb' | 'sql' | 'bound' | 'code' | BodyLanguage

export function languageOf(schemas: readonly JsonObject[]): Language {
  const marked = schemas.find((schema) => schema['contentMediaType'] !== undefined)
  if (marked === undefined || marked['contentMediaType'] === 'text/plain') return 'text'
  if (marked['contentMediaType'] !== 'application/sql') return 'code'
  const dialect = marked['x-dialect']
  return dialect === 'duckdb' || dialect === 'bound' ? dialect : 'sql'
}

type Placement = Omit<Placeholder, keyof Reference> | { readonly fault: string }

/** Takes a text apart into what is written and what a run fills in. Problems are reported. */
export function readTemplate(text: string, language: Language, site: TemplateSite): Template['parts'] {
  if (language === 'code')
    return split(text, site, () => ({
      fault: 'cannot be substituted into code; pass it to the code through its params',
    }))
  if (language === 'prose') return split(text, site, () => ({ place: 'text' }))
  const written = text.split(braces).filter((_, index) => index % 2 === 0)
  if (language === 'json' || language === 'form' || language === 'xml') {
    const places = placesInBody(written, language)
    return split(text, site, (_, position) => places[position] ?? { place: 'text' })
  }
  if (language === 'text') {
    const places = placesInText(written)
    return split(text, site, ({ enum: choices }, position) => {
      const place = places[position] ?? 'text'
      // The author has seen each value of an enum, so such a value may be a pattern or lead to another folder.
      return { place: choices !== undefined && (place === 'path' || place === 'host') ? 'text' : place }
    })
  }
  if (language === 'bound')
    return sqlTokens(text, true).flatMap((token, at, tokens) =>
      token.kind === 'comment' && !token.isDoubtful
        ? [token.text]
        : split(token.text, site, (declaration) =>
            placeInBoundSql(token, declaration, isCompared(tokens, at)),
          ),
    )
  const isForeign = language === 'sql'
  const parts = sqlTokens(text, isForeign).flatMap((token) =>
    token.kind === 'comment'
      ? [token.text]
      : split(token.text, site, (declaration) => placeInSql(token, declaration, isForeign)),
  )
  return joined(parts)
}

/** Whether the token stands alone after a comparison. In double quotes, MySQL users mean a text there. */
function isCompared(tokens: readonly SqlToken[], at: number): boolean {
  let before = at - 1
  while (tokens[before]?.text.trim() === '') before--
  return /^([=<>]|i?like)$/i.test(tokens[before]?.text ?? '') && tokens[at + 1]?.text !== '.'
}

/** The algorithm knows the dialect, so it checks the places that are doubtful here. */
function placeInBoundSql(
  { kind, text, isDoubtful }: SqlToken,
  { type }: ValueTerms,
  isOperand: boolean,
): Placement {
  if (isDoubtful) return { place: 'whole' }
  if (text.startsWith('"') && isOperand)
    return {
      fault: `would be the name of a column in ${show(text)}; write it without quotes to compare with its value, or put the column's table before it`,
    }
  if (type === 'list' && kind !== 'reference')
    return { fault: 'is a list; write it without quotes, as in IN (…)' }
  return { place: 'whole' }
}

function placeInSql(
  { kind, isDoubtful }: SqlToken,
  { type, enum: choices, isDigits }: ValueTerms,
  isForeign: boolean,
): Placement {
  const isFreeText =
    (type === 'string' || type === 'list' || type === 'any') &&
    isDigits !== true &&
    choices?.every((choice) => typeof choice !== 'string' || /^[\p{L}\p{N}_ .]+$/u.test(choice)) !== true
  if (type === 'list' && kind !== 'reference')
    return { fault: 'is a list; write it without quotes, as in IN (…)' }
  if (isFreeText && kind === 'quoted')
    return {
      fault: `would be a name here; write a value in 'single quotes'${type === 'any' ? '' : ', or list the allowed names in its enum'}`,
    }
  if (isFreeText && isDoubtful)
    return {
      fault: `follows SQL that dialects read differently (such as $$, E'…', \\' or a nested comment), so it might not stay a value; rewrite that${type === 'any' ? '' : ', or give the parameter an enum'}`,
    }
  return { place: kind === 'reference' ? 'sql_value' : 'sql_string', isForeign }
}

function split(
  text: string,
  site: TemplateSite,
  placeOf: (declaration: ValueTerms, position: number) => Placement,
): Template['parts'] {
  const { path, scope, problems } = site
  const refuse = (message: string): void => problems.add({ code: 'invalid_value', message, path })
  const parts = text.split(braces).map((piece, index): string | Placeholder => {
    const isBraced = index % 2 === 1
    if (!scope.opensReference(piece)) {
      // A near miss has been reported with the right spelling.
      if (isBraced && intendedReference(piece, site) === null) {
        const message = `${show(piece)} is left as written; a reference begins with parameters. or run.`
        problems.add({ code: 'plain_braces', message, path })
      }
      return piece
    }
    if (isBraced && piece.startsWith('$$')) return piece.slice(1)
    const written = parseReference(piece)
    if (written === null) {
      refuse(
        `${show(piece)} is not a reference; write one name between the braces, as in ${suggestShift(piece) ?? '${{ parameters.day }}'}`,
      )
      return piece
    }
    const [reference, declaration] = lookUp(written, site)
    const placement =
      declaration === null ? { place: 'text' as const } : placeOf(declaration, (index - 1) / 2)
    const placeholder: Placeholder = {
      ...reference,
      ...('fault' in placement ? { place: 'text' } : placement),
    }
    const fault = 'fault' in placement ? placement.fault : defaultFault(placeholder, declaration)
    if (fault !== null) refuse(`${referenceName(reference)} ${fault}`)
    return placeholder
  })
  return joined(parts)
}

function lookUp(written: Reference, { scope, reader, path }: TemplateSite): [Reference, ValueTerms | null] {
  if (!isLateReference(written)) return [written, scope.use(written, path)]
  const reference = scope.late.use(written, reader, path)
  return reference === null ? [written, null] : [reference, { name: written.name, type: 'any' }]
}

/** Longer defaults are checked at submission only, so that thousands of references cannot multiply them here. */
export const shortDefault = ({ default: usual }: ValueTerms): ValueTerms['default'] =>
  (typeof usual === 'string' ? usual.length > 200 : Array.isArray(usual)) ? undefined : usual

function defaultFault(placeholder: Placeholder, declaration: ValueTerms | null): string | null {
  const usual = declaration === null ? undefined : shortDefault(declaration)
  return usual === undefined ? null : placementFault(placeholder, usual)
}

function joined(parts: Template['parts']): Template['parts'] {
  const all: (string | Placeholder)[] = []
  for (const part of parts) {
    const last = all.at(-1)
    if (typeof part === 'string' && typeof last === 'string') all[all.length - 1] = last + part
    else if (part !== '') all.push(part)
  }
  return all
}
