import type { JsonValue } from '../encoding/json.ts'
import { endsWithSecret, isSecretSetting } from './secret-names.ts'
import { findSecretSpans } from './secret-patterns.ts'
import { rateSecret } from './secret-strength.ts'
import { toBase64 } from './spellings.ts'

/**
 * Returns the secret parts of a setting: the whole value if its name says so, and the secrets inside URLs, connection
 * strings, JSON and lists of arguments.
 */
export const findSecrets = (name: string, value: JsonValue | undefined): string[] =>
  [...new Set(search(name, value ?? null))].filter((secret) => secret !== '')

/**
 * The same for a variable that some other program may own. `COOKIE_DOMAIN` and `MODEL_KEY` hold data that operators return,
 * so a name that only hints at a secret needs a value that looks generated.
 */
export function findVariableSecrets(name: string, value: string): string[] {
  const isClear = endsWithSecret(name) || /passw/i.test(name) || looksGenerated(value)
  return findSecrets(isSecretSetting(name) && !isClear ? '' : name, value)
}

const looksGenerated = (text: string): boolean =>
  looksRandom(text) ||
  text.split(/[^A-Za-z0-9]/).some((run) => run.length >= 12 && /[0-9]|[a-z][A-Z]/.test(run))

/** A password may look like a path, but is never the path of one. */
const passwordLabel = /(?:password|passwd|pwd|pass)["']? ?[=:]? ?$/i

function search(name: string, value: JsonValue, isInSecret = false): string[] {
  if (typeof value === 'number') return isSecretSetting(name) ? [String(value)] : []
  if (typeof value === 'string')
    return isInSecret && looksRandom(value) ? [value] : searchText(name, value.trim())
  if (typeof value !== 'object' || value === null) return []
  if (Array.isArray(value))
    return value.flatMap((item: JsonValue, index) => {
      // The argument after `--password` is its value.
      const previous: unknown = value[index - 1]
      const isValue = typeof previous === 'string' && /^--?[\w-]+$/.test(previous) && !isOption(item)
      return search(isValue ? previous : name, item, isInSecret)
    })
  // A key file also holds harmless fields, such as the name of a project.
  const holdsSecrets = isInSecret || isSecretSetting(name) || /headers$/i.test(name)
  const isWebhook =
    'kind' in value && typeof value['kind'] === 'string' && /hook|slack|teams/.test(value['kind'])
  return Object.entries(value).flatMap(([key, item]) =>
    search(isWebhook && key === 'url' ? 'webhook' : key, item, holdsSecrets),
  )
}

function searchText(name: string, text: string): string[] {
  if (name === 'PWD' && text.startsWith('/')) return []
  const json = parseContainer(text)
  if (json !== null) {
    const found = search(name, json)
    return found.length === 0 && isSecretSetting(name) ? [text] : found
  }
  if (/headers$/i.test(name) && text.includes('='))
    return text.split(',').flatMap((header) => {
      const [key = '', ...rest] = header.split('=')
      return search(key.trim(), decodeUrl(rest.join('=')), true)
    })
  const parts = findSecretSpans(text, isSecretSetting).flatMap(([start, end]) => {
    const part = unquote(text.slice(start, end).trim())
    const isPassword = text[end] === '@' || passwordLabel.test(text.slice(Math.max(0, start - 12), start))
    return isPassword || !isPath(part) ? [part] : []
  })
  if (isSecretSetting(name) && (passwordLabel.test(name) || !isPath(text)))
    parts.push(text, /^(?:Bearer|Basic|Token) +(.+)/i.exec(text)?.[1] ?? '')
  if (/hook/i.test(name)) parts.push(...findWebhookSecrets(text))
  if (!text.includes('://')) return parts
  const users = new Set<string>()
  for (const [, scheme, user = '', password = ''] of text.matchAll(
    /(https?)?:\/\/([^\s:/?#@]*)(?::([^\s/?#]*))?@/g,
  )) {
    if (password === user && rateSecret(user) !== 'strong') users.add(user)
    if (scheme === undefined) continue
    parts.push(toBase64(`${decodeUrl(user)}:${decodeUrl(password)}`))
    // Some HTTP APIs take their key as the user.
    if (password === '' || looksRandom(user)) parts.push(user)
  }
  // Masking a password that repeats the user would reveal it, wherever the user is named.
  return parts.filter((part) => !users.has(part)).flatMap((part) => [part, decodeUrl(part)])
}

function findWebhookSecrets(url: string): string[] {
  const path = /^https?:\/\/[^/]*\/([^?#]*)/.exec(url)?.[1] ?? ''
  return path.split('/').filter((part) => rateSecret(part) === 'strong' && /[0-9A-Z]/.test(part))
}

const isOption = (value: JsonValue): boolean => typeof value === 'string' && value.startsWith('-')

const looksRandom = (text: string): boolean =>
  /^[\w+/=-]{16,}$/.test(text) && /[0-9]/.test(text) && (/[A-Z]/.test(text) || /^[0-9a-f-]+$/.test(text))

/** A key in base64 may start with a slash too, but it has capitals and no dot. */
const isPath = (text: string): boolean =>
  /^[\w=-]+\/[\w./=-]*\.[a-z]{2,7}$/.test(text) ||
  (/^(?:~|\.{1,2})?\/[\w./ -]*$/.test(text) && (text.includes('.') || !/[A-Z]/.test(text)))

function unquote(text: string): string {
  if (/^\{.*\}$/s.test(text)) return text.slice(1, -1).replaceAll('}}', '}')
  return /^(["']).*\1$/s.test(text) ? text.slice(1, -1).replace(/\\(["'\\])/g, '$1') : text
}

function parseContainer(text: string): JsonValue {
  try {
    return /^[{[]/.test(text) ? (JSON.parse(text) as JsonValue) : null
  } catch {
    return null
  }
}

function decodeUrl(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}
