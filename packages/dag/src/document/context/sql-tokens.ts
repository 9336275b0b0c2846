export interface SqlToken {
  readonly kind: 'string' | 'quoted' | 'comment' | 'reference' | 'name' | 'other'
  readonly text: string
  /** From this token on, dialects may disagree about what is inside of quotes. */
  readonly isDoubtful: boolean
}

/** Each alternative also ends with the text, so nothing is read twice. A doubled quote gives two tokens in a row. */
const token =
  /(?<string>'[^']*'?)|(?<quoted>"[^"]*"?|`[^`]*`?)|(?<comment>--[^\n]*|\/\*.*?(?:\*\/|$))|(?<reference>\$?\$\{\{[^{}'"`\n]{0,200}\}\}|\$\{\{\s*(?:(?:parameters|run|operators)\.\w*|item\b))|(?<name>[\p{L}_][\p{L}\p{N}_]*)|\d+(?:\.\d*)?(?:e\d+)?|./gisu
const kinds = ['string', 'quoted', 'comment', 'reference', 'name'] as const

/**
 * Splits SQL just far enough to tell code from texts, quoted names and comments. This is no parser: whatever only some
 * dialects take for a quote, an escape or a comment is not interpreted, but makes the rest doubtful.
 */
export function sqlTokens(sql: string, isForeign: boolean): SqlToken[] {
  const tokens: SqlToken[] = []
  let isDoubtful = false
  let brackets = 0
  for (const { 0: text, groups = {} } of sql.matchAll(token)) {
    const kind = kinds.find((each) => groups[each] !== undefined) ?? 'other'
    const before = tokens.at(-1)?.text ?? ''
    brackets = Math.max(0, brackets + Number(text === '[') - Number(text === ']'))
    isDoubtful ||= hasDoubt(kind, text, before) || (isForeign && hasForeignDoubt(kind, text, before))
    // SQL Server quotes names with brackets.
    if (isForeign && brackets > 0) isDoubtful ||= /\$\{\{|.\]/s.test(text)
    tokens.push({ kind, text, isDoubtful })
  }
  return tokens
}

function hasDoubt(kind: SqlToken['kind'], text: string, before: string): boolean {
  if (kind === 'string') return /^(?:e|n?q|&)$/i.test(before)
  if (kind === 'comment') return /.\/\*|\r./s.test(text) || text.startsWith('/*/')
  if (kind === 'reference') return !/^\$\{\{(?:[\p{L}\p{M}\p{N}_ .]|-(?!-))*\}\}$/u.test(text)
  return text === '$' || (text.startsWith('`') && /['"$]|--|\/\*/.test(text))
}

function hasForeignDoubt(kind: SqlToken['kind'], text: string, before: string): boolean {
  if (kind === 'comment') return /^--\S|^\/\*(?:M?!|\+.*['"])|\\\r?$/s.test(text)
  if (kind === 'string' || kind === 'quoted') return /\\['"`$]/.test(text)
  return text === '#' || before + text === '//'
}
