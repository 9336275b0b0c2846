/**
 * Finds secrets that are written into code and documents. Those are full of names, patterns and placeholders that only
 * mention a secret, so a value must also look like one. `celeriac/masking/stored.py` is the twin of this file, and both
 * pass `test/data/stored-secrets.json`.
 */
import { isSecretName, isSecretSetting } from './secret-names.ts'
import { findSecretSpans, findUrlPasswords, type Span } from './secret-patterns.ts'
import { isCommonWord, rateSecret } from './secret-strength.ts'

/** The comment with which an author dismisses a false alarm on its line. */
export const notASecret = /#\s*celeriac:\s*not a secret\b/

const placeholder =
  /\{[^{}]*\}|\$[{(]|^\$[A-Za-z_]+$|%s\b|%\(|^<.*>$|^[*x.…]*$|^[A-Z_]{0,30}PASS[A-Z_]{0,30}$/
const notAValue =
  /[\s()[\]\\]|^[~.]*\/.*\.\w+$|^\w+(?:\.[a-z_]+)+$|^[a-z]+(?:_[a-z]+)*(?:_?\d)?_[a-z_]+$|^[A-Z_]+$|^[a-z0-9_.~-]*(?:\/[a-z0-9_.-]+){2,}$|:\/\//

const looksRandom = (text: string): boolean =>
  (text.match(/[A-Za-z0-9]{12,}/g) ?? []).some((run) => /\d\D/.test(run))

const looksLikeSecret = (text: string): boolean =>
  text.length < 200 &&
  !notAValue.test(text) &&
  (text.length >= 16 || (text.length >= 6 && /\d/.test(text) && /[A-Za-z]/.test(text)))

/** `api_token` holds a secret. `token_column` and `key` usually do not, so their value has to look random. */
function endsInSecret(name: string): boolean {
  const words = name.replace(/([a-z0-9])([A-Z])/g, '$1_$2').split(/[-_. ]+/)
  const last = words.at(-1) ?? ''
  return isSecretName(/^(?:key|pass)$/i.test(last) ? words.slice(-2).join('_') : last)
}

/** Narrows a span to its value, without quotes and without the scheme of an authorization. */
function narrow(text: string, [start, end]: Span): Span {
  const from =
    start + (/^["']?(?:(?:Bearer|Basic|Token) )?/i.exec(text.slice(start, start + 8))?.[0].length ?? 0)
  let to = end
  while (to > from && `"',)`.includes(text.charAt(to - 1))) to -= 1
  return [from, to]
}

function keep(text: string, spans: readonly Span[], isSecret: (value: string) => boolean): Span[] {
  return spans
    .map((span) => narrow(text, span))
    .filter(([start, end]) => isSecret(text.slice(start, end)) && !placeholder.test(text.slice(start, end)))
}

const isCredential = (text: string): boolean =>
  looksLikeSecret(text) || (looksRandom(text) && !/[()[\]]|:\/\//.test(text))
const isKey = (text: string): boolean => looksRandom(text) && /^[\w+/=-]+$/.test(text)

/** Finds the secrets in a text, which is the value of `name`. */
export function findInText(text: string, name = ''): Span[] {
  if (text.length < 6) return []
  const whole: Span[] = name !== '' && name.length < 200 && isSecretSetting(name) ? [[0, text.length]] : []
  const spans = keep(text, whole, whole.length > 0 && endsInSecret(name) ? isCredential : isKey)
  if (text.length < 20 && /^\w*$/.test(text)) return spans
  // A default such as guest:guest is no secret.
  const passwords = findUrlPasswords(text).filter(([start, end]) => {
    const password = text.slice(start, end)
    const isDefault = isCommonWord(password) && text.endsWith(`/${password}:`, start)
    const isExample =
      /^pass(?:word)?$/.test(password) && ['/user:', '/username:'].some((user) => text.endsWith(user, start))
    return !isDefault && !isExample && !placeholder.test(password)
  })
  return spans.concat(
    passwords,
    keep(
      text,
      findSecretSpans(text, (key) => isSecretSetting(key) && endsInSecret(key)),
      isCredential,
    ),
    text.includes('=') || text.includes(':') ? keep(text, findSecretSpans(text, isSecretSetting), isKey) : [],
  )
}

const shift = (spans: readonly Span[], by: number): Span[] =>
  spans.map(([start, end]) => [start + by, end + by])

const commentOrString =
  /#.*|("""|''')([^]*?)(?:\1|$)|(")([^"\\\n]*(?:\\[^][^"\\\n]*)*)"?|(')([^'\\\n]*(?:\\[^][^'\\\n]*)*)'?/g
const assignedName = /(?<!\w)(\w+)(?:: ?[\w.[\]| ]{1,60})? ?==?[\s([]*(?:[A-Za-z]+\()?[a-z]{0,2}$/

/** The name of a string literal, from the code between it and the previous one. */
function nameLiteral(gap: string, previous: { text: string; name: string; gap: string }): string {
  if (/^\]? ?[:=][\s([]*[a-z]{0,2}$/.test(gap)) return previous.text
  if (!/^,?\s*[a-z]{0,2}$/.test(gap)) return assignedName.exec(gap)?.[1] ?? ''
  const isName = /^--?[\w-]+$/.test(previous.text) || /(?:getenv|get|setdefault)\($/.test(previous.gap)
  return isName ? previous.text : previous.name
}

/** Only strings and comments count in Python, because `password=pw1` passes a variable. */
function findInPython(code: string): Span[] {
  const spans: Span[][] = []
  let [previous, end] = [{ text: '', name: '', gap: '' }, 0]
  for (const match of code.matchAll(commentOrString)) {
    const quote = match[1] ?? match[3] ?? match[5]
    const text = match[2] ?? match[4] ?? match[6] ?? match[0]
    const gap = code.slice(Math.max(end, match.index - 200), match.index)
    const name = quote === undefined ? '' : nameLiteral(gap, previous).slice(0, 100)
    const isOption = text.startsWith('--')
    spans.push(shift(findInText(text, isOption ? '' : name), match.index + (quote?.length ?? 0)))
    ;[previous, end] = [{ text, name, gap }, match.index + match[0].length]
  }
  return spans.flat()
}

const credentialsFile = /(?:^|\/)(?:\.pgpass|\.netrc|[^/]*\.(?:p12|pfx|jks))$/
const variablesFile = /(?:^|\/)\.env[^/]*$|\.env$/
const settingLine = /^([ \t]*(?:export |- )?([\w.-]+) ?[:=] *["']?)([^\s"']+)/gm

/** Whether a file holds nothing but credentials, whatever its content. */
export const isCredentialsFile = (path: string): boolean => credentialsFile.test(path)

const yamlKey = String.raw`["']?[\w.-]{1,99}["']? *:(?:\s|$)`
const nextLine = String.raw`(?:[ \t]*(?:#.*)?\r?\n){1,9} +(?![\s#]|- |${yamlKey})`
const quoted = String.raw`'(?:''|[^']){0,4000}'?|"(?:\\.|[^"\\]){0,4000}"?`
const plain = String.raw`[^\s#{[](?:(?! #|,\s{0,99}${yamlKey}|\}(?:[\s,}\]]|$))[^\r\n]|${nextLine}){0,4000}`
const yamlSetting = String.raw`(?:^|[{,])[ \t#-]*["']?(\w{1,99})["']? *:(?:[ \t]*|${nextLine})(${quoted}|${plain})`
const profileSettings = [new RegExp(yamlSetting, 'gm'), /\b(\w{1,99})=\\?["']?([^\s"'&;{\\]+)/g]
const noLiteral = /^(?:""|''|~|null|true|false|&\S+)\s*$|\b(?:env_)?var\(/i
const literalDefault = /var\([^,)]{0,200},[\s"'\\]*(?!env_var|none\b|default=["']{2})[^\s"'\\)]/i

/** In a profile of dbt, any text under a name such as `password` is one, even the default of `env_var`. */
function findInProfile(path: string, text: string): Span[] {
  if (!/profile[^/]{0,99}\.ya?ml[^/]*$/.test(path) || !/\boutputs["']? *:/.test(text)) return []
  return profileSettings
    .flatMap((pattern) => [...text.matchAll(pattern)])
    .filter(({ 1: name = '' }) => name !== 'auth' && isSecretSetting(name) && endsInSecret(name))
    .filter(({ 2: value = '' }) => !noLiteral.test(value) || literalDefault.test(value))
    .map(({ index, 0: { length }, 2: value = '' }) => [index + length - value.length, index + length])
}

function findInAnyFile(path: string, text: string): Span[] {
  if (isCredentialsFile(path)) return [[0, text.length]]
  if (path.endsWith('.py')) return findInPython(text)
  const settings = [...text.matchAll(settingLine)].flatMap(
    ({ index, 1: lead = '', 2: name = '', 3: value = '' }) => {
      if (!isSecretSetting(name)) return []
      const isPlain =
        variablesFile.test(path) &&
        endsInSecret(name) &&
        rateSecret(value) !== 'common' &&
        !placeholder.test(value)
      return shift(isPlain ? [[0, value.length]] : findInText(value, name), index + lead.length)
    },
  )
  return findInText(text).concat(settings, findInProfile(path, text))
}

interface StoredSecret {
  readonly span: Span
  /** From 1. */
  readonly line: number
}

/** Finds the secrets of a file in their order, except on lines that the author has dismissed. */
export function findInFile(path: string, text: string): StoredSecret[] {
  const found: StoredSecret[] = []
  let [line, lineEnd, isDismissed, reached] = [0, -1, false, 0]
  for (const span of findInAnyFile(path, text).toSorted((a, b) => a[0] - b[0] || b[1] - a[1])) {
    while (lineEnd < span[0]) {
      const start = lineEnd + 1
      lineEnd = text.indexOf('\n', start)
      if (lineEnd === -1) lineEnd = text.length
      line += 1
      isDismissed = lineEnd >= span[0] && notASecret.test(text.slice(start, lineEnd))
    }
    if (!isDismissed && span[1] > reached) found.push({ span, line })
    reached = Math.max(reached, span[1])
  }
  return found
}
