/** Writes a value into a text with a syntax, such as the body of an HTTP request, so that it stays one value. */

/** `json_value` stands outside of quotes, and `json_items` is all that stands between two brackets. */
export type TextEncoding =
  | 'json_string'
  | 'json_value'
  | 'json_items'
  | 'form'
  | 'xml'
  | 'cdata'
  | 'double_quoted'
  | 'backticked'

const xmlEscapes: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
  '\r': '&#13;',
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

/** Outside of quotes, a text that is JSON itself stays as it is: programs print their results that way. */
const encoders: Readonly<Record<TextEncoding, (text: string) => string>> = {
  json_string: (text) => JSON.stringify(text).slice(1, -1),
  json_value: (text) => (isJson(text) ? text : JSON.stringify(text)),
  json_items: (text) => (isJson(`[${text}]`) ? text : JSON.stringify(text)),
  form: encodeURIComponent,
  xml: (text) => text.replace(/[&<>"'\r]/g, (character) => xmlEscapes[character] ?? character),
  cdata: (text) => text.replaceAll(']]>', ']]]]><![CDATA[>'),
  double_quoted: (text) => text.replaceAll('"', '""'),
  backticked: (text) => text.replaceAll('`', '``'),
}

export const encodeText = (encoding: TextEncoding, text: string): string => encoders[encoding](text)

/** Says why the encoding cannot express the text, or returns null if it can. */
export function encodingFault(encoding: TextEncoding, text: string): string | null {
  if (encoding.startsWith('json')) return null
  if (/\p{Cs}/u.test(text)) return 'cannot contain half of a surrogate pair'
  return (encoding === 'xml' || encoding === 'cdata') && /[^\t\n\r -\u{10FFFF}]/u.test(text)
    ? 'is part of an XML body, so it cannot contain a control character'
    : null
}
