/** A compiled condition has every dotted name in double quotes. People are shown `evaluate.auc`, as they write it. */

/** String literals are matched only to be skipped. The last one may be cut off. */
const quotedText = /'[^']*'?|"([^"]*)"/g
const plainName = /^[a-z_]\w*(?:\.[a-z_]\w*)+$/i

/** Removes the quotes from the names that need none in a document. */
export const unquoteNames = (expression: string): string =>
  expression.replaceAll(quotedText, (text, name: string = '') => (plainName.test(name) ? name : text))

/** A verdict begins with the expression in backticks. The values that follow it stay as they are. */
export const unquoteVerdict = (verdict: string): string =>
  verdict.replace(/^`.*?` is (?:false|null)/s, unquoteNames)
