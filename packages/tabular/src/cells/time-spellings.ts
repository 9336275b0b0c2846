/** Times as PostgreSQL, BigQuery and .NET export them. Operators get them in the plain form. */
const minute = String.raw`\d{4}-\d\d-\d\d[T ]\d\d:\d\d`
const zone = String.raw`(?:Z| UTC| ?[+-]\d\d(?::?\d\d)?)`
const fine = String.raw`${minute}:\d\d\.\d{7,9}${zone}?`
const fineTime = new RegExp(`^${fine}$`)
const otherTime = new RegExp(
  String.raw`^(?:${fine}|${minute}(?::\d\d(?:\.\d{1,6})?)?(?: UTC|[+-]\d\d| [+-]\d\d(?::?\d\d)?))$`,
)

export const isFinerThanMicroseconds = (text: string): boolean => fineTime.test(text)

/** Takes the zones `+00` and ` UTC`, and decimals beyond microseconds if they are zeros or may be cut. */
export function respellTime(text: string, mayCut: boolean): string | null {
  if (text[4] !== '-' || !otherTime.test(text)) return null
  return text
    .replace(mayCut ? /(\.\d{6})\d+/ : /(\.\d{6})0+(?!\d)/, '$1')
    .replace(/ UTC$/, 'Z')
    .replace(/ (?=[+-])/, '')
    .replace(/[+-]\d\d$/, '$&:00')
}
