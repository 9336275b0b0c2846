/**
 * Finds secrets by the text around them. Every pattern takes linear time: it starts at a fixed text or at the start of a
 * word, and it either stops before the next possible start or accepts the end of the text.
 */
import { endsWithSecret } from './secret-names.ts'

export const maskedValue = '***'

export type Span = readonly [start: number, end: number]

/** Replaces each span, and each run of spans that touch or overlap, with one mask. */
export function maskSpans(text: string, spans: readonly Span[]): string {
  let masked = ''
  let from = -1
  for (const [start, end] of spans.toSorted((a, b) => a[0] - b[0])) {
    if (start > from) masked += text.slice(Math.max(from, 0), start) + maskedValue
    from = Math.max(from, end)
  }
  return masked + text.slice(Math.max(from, 0))
}

/** Each pattern ends with its only group, the password. */
const urlPasswords = [
  /:\/\/[^\s:/?#@"']*:([^\s/?#"]*)(?=@)/g,
  // These URLs rarely have an `@` in their path, so one there probably ends a password with an unencoded `/`, `?` or `#`.
  /(?:amqps?|rediss?|sentinel|postgres(?:ql)?|mysql|mariadb|mssql|mongodb|smtps?)(?:\+\w{1,20})?:\/\/[^\s:/?#@"'[]*:(?!\d+[/?,;])([^\s/?#@"]*[/?#](?:(?!:\/\/)[^\s"])*)(?=@)/gi,
  // A broker's user comes with a password, so a user alone is a password whose colon is missing.
  /(?:amqps?|rediss?|sentinel):\/\/([^\s:/?#@"]+)(?=@)/gi,
  // In a line of JSON, the backslash before a quote has to stay.
  /[?&](?:ssl_?|sentinel_)?password=((?:\\[^"]|[^\s&"'\\])*)/gi,
  /;(?:password|pwd)=(\{[^}"\n]*\}?|(?:\\[^"]|[^\s;"'\\])+)/gi,
]

const credentials = [
  /\b(?:Bearer|authorization["']?: ["']?Basic) ([^\s&;,"']+)/gi,
  // After a bare colon only a password counts: "unexpected token: }" holds no secret.
  /(?:password: |\bIDENTIFIED BY )("[^"]*"?|'[^']*'?|[^\s&;]+)/gi,
  /\bjdbc:oracle:\w+:\w+\/([^\s@/]+)(?=@)/gi,
  /(?:hooks\.slack\.com\/[a-z]+|\.webhook\.office\.com\/\w+|discord(?:app)?\.com\/api\/webhooks)\/([\w/@-]+)/g,
  /-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----((?:[^-]|-(?!----))*)/g,
  /(?<![\w-])((?:sk-|[sr]k_live_|gh[opsu]_|github_pat_|glpat-|xox[abp]-)(?=[\w-]{0,40}[0-9A-Z])[\w-]{20,})/g,
]

function findGroups(text: string, patterns: readonly RegExp[]): Span[] {
  const spans: Span[] = []
  for (const pattern of patterns) {
    // `matchAll` would copy the pattern for each line of a log.
    for (let match = pattern.exec(text); match !== null; match = pattern.exec(text))
      spans.push([pattern.lastIndex - (match[1] ?? '').length, pattern.lastIndex])
  }
  return spans
}

export const findUrlPasswords = (text: string): Span[] =>
  text.includes('://') ? findGroups(text, urlPasswords) : []

/** Test runners such as dbt end with `PASS=12 WARN=0 ERROR=1`. */
const testCount = /^PASS=(?:\d{1,3}(?:$|\s)|\d{1,6} [A-Z]{1,9}=\d{1,6} [A-Z]{1,9}=\d)/

/** Finds the values in `name=value` and `"name": value`, with their quotes or ODBC's braces. */
function findAssignedValues(text: string, isSecret: (name: string) => boolean): Span[] {
  const names = /(?<![\w.-])([\w.-]+)(?: ?= ?|["'] ?: ?)/g
  const value = /"(?:\\.|[^"\\])*"?|'(?:\\.|[^'\\])*'?|\{(?:\}\}|[^}])*\}?|(?:Bearer |Basic )?[^\s&;]+/sy
  const spans: Span[] = []
  for (let match = names.exec(text); match !== null; match = names.exec(text)) {
    value.lastIndex = names.lastIndex
    if (!isSecret(match[1] ?? '') || !value.test(text)) continue
    const isMasked = /^(?:'\*{3}'|"\*{3}"|\*{3}(?:$|[\s,;&'")}\]]))/.test(
      text.slice(names.lastIndex, names.lastIndex + 5),
    )
    if (isMasked || testCount.test(text.slice(match.index, match.index + 50))) continue
    spans.push([names.lastIndex, value.lastIndex])
    names.lastIndex = value.lastIndex
  }
  return spans
}

export const findSecretSpans = (text: string, isSecret: (name: string) => boolean): Span[] => [
  ...findUrlPasswords(text),
  ...findGroups(text, credentials),
  ...findAssignedValues(text, isSecret),
]

/** Replaces the password of every URL in a text: `amqp://guest:***@host`, `postgres://host/db?password=***`. */
export const hidePasswords = (text: string): string =>
  text.includes('://') ? maskSpans(text, findUrlPasswords(text)) : text

/** Replaces the user too, for the URLs of package indexes, where it may be a token. */
export const hideLogins = (text: string): string => text.replace(/:\/\/[^/\s]*@/g, `://${maskedValue}@`)

/**
 * Hides whatever looks like a secret in free text, such as an error in a notification. It covers URLs, connection strings,
 * printed dictionaries, authorization headers, webhooks, private keys and well-known kinds of tokens.
 */
export const hideSecrets = (text: string): string =>
  maskSpans(
    text,
    findSecretSpans(text, (name) => endsWithSecret(name) || /(?:^|-)sig$|-signature$/i.test(name)),
  )
