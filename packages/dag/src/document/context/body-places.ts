/** Where the references of an HTTP text body stand, given its content type. */
import { isMapping, type JsonValue, type Placeholder } from '@celeriac/core'
import { braces } from './references.ts'
import { mark, markReferences, placesInText } from './text-places.ts'

export type BodyLanguage = 'json' | 'form' | 'xml'
type BodyPlace = Pick<Placeholder, 'place' | 'encoding'>

/** Null if the document does not say: the connection may set it, or a value of the run. */
export function readMediaType(headers: JsonValue | undefined): string | null {
  const entries = Object.entries(isMapping(headers) ? headers : {})
  const [, value] = entries.find(([name]) => name.toLowerCase() === 'content-type') ?? []
  const type = typeof value === 'string' ? (value.split(';')[0] ?? '') : '${{'
  return type.includes('${{') ? null : type.trim().toLowerCase()
}

export function bodyLanguageOf(mediaType: string | null, body: string): BodyLanguage | null {
  if (mediaType === null) return isJsonTemplate(body) ? 'json' : null
  if (mediaType.includes('json')) return 'json'
  if (/[/+](xml|html)$/.test(mediaType)) return 'xml'
  return mediaType === 'application/x-www-form-urlencoded' ? 'form' : null
}

function isJsonTemplate(body: string): boolean {
  try {
    return typeof JSON.parse(body.replace(new RegExp(braces, 'g'), '0')) === 'object'
  } catch {
    return false
  }
}

/** Each piece is a text of its own, so a URL in one JSON string says nothing about the next. */
const pieces: Readonly<Record<BodyLanguage, RegExp>> = {
  json: /"(?:[^"\\]|\\.?)*"?|\[\s*\uFFFC\s*\]|[^"]/gs,
  form: /[^&]+/g,
  xml: /<!\[CDATA\[.*?(?:\]\]>|$)|[^<>"']+/gs,
}

export function placesInBody(written: readonly string[], language: BodyLanguage): BodyPlace[] {
  const text = markReferences(written)
  if (text === mark) return [{ place: 'whole' }]
  // YAML ends a block with a line break, which leaves the reference the whole body.
  if (text.trim() === mark) return [{ place: 'text' }]
  return [...text.matchAll(pieces[language])].flatMap(([piece]) =>
    piece.includes(mark) ? placesInPiece(piece, language) : [],
  )
}

function placesInPiece(piece: string, language: BodyLanguage): BodyPlace[] {
  const encoding = encodingOf(piece, language)
  return placesInText(piece.split(mark)).map((place) => ({
    place: place === 'url_query' && language !== 'form' ? place : 'text',
    ...(encoding !== null && { encoding }),
  }))
}

function encodingOf(piece: string, language: BodyLanguage): NonNullable<Placeholder['encoding']> | null {
  // Without a written `=`, the value brings whole fields.
  if (language === 'form') return piece.includes('=') ? 'form' : null
  if (language === 'xml') return piece.startsWith('<![CDATA[') ? 'cdata' : 'xml'
  return piece.startsWith('"') ? 'json_string' : piece.startsWith('[') ? 'json_items' : 'json_value'
}
