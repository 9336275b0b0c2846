const userInfo = /([a-z][a-z0-9+.-]{0,30}:\/\/[^\s:/?#@"']*):[^\s/?#"]*@/gi
/** These URLs rarely have an `@` in their path, so one there probably ends a password with an unencoded `/`, `?` or `#`. */
const unencodedPassword =
  /((?:amqps?|rediss?|sentinel|postgres(?:ql)?):\/\/[^\s:/?#@"'[]*):(?!\d+[/?,;])[^\s/?#@"]*[/?#](?:(?!:\/\/)[^\s"])*@/gi
/** A broker's user comes with a password, so a user alone is a password whose colon is missing. */
const loneUser = /((?:amqps?|rediss?|sentinel):\/\/)[^\s:/?#@"]+@/gi
/** In a line of JSON, the backslash before a quote has to stay. */
const parameter = /([?&](?:ssl_?|sentinel_)?password=)(?:\\[^"]|[^\s&"'\\])*/gi

/** Replaces the password of every URL in a text: `amqp://guest:***@host`, `postgres://host/db?password=***`. */
export const hidePasswords = (text: string): string =>
  text.includes('://')
    ? text
        .replace(unencodedPassword, '$1:***@')
        .replace(userInfo, '$1:***@')
        .replace(loneUser, '$1***@')
        .replace(parameter, '$1***')
    : text

const secretName = String.raw`(?:pass(?:word|wd|phrase)|(?<![a-z])pwd|secret|token|(?:api|access|secret|private|account)[_-]?key)`
const secretValue = String.raw`"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\{[^}]*\}|[^\s&;]+`
const assignment = new RegExp(String.raw`(${secretName}(?:\s?=\s?|["']\s*:\s*))(?:${secretValue})`, 'gi')
/** After a bare colon only a password counts: "unexpected token: }" holds no secret. */
const labelled = new RegExp(
  String.raw`(password: |\b(?:Bearer|authorization["']?: ["']?Basic) )(?:${secretValue})`,
  'gi',
)

/**
 * Hides secrets in free text that leaves the platform, such as an operator's error in a notification. It covers URLs,
 * connection strings (`password=…`, `Pwd={…};`), printed dictionaries and authorization headers.
 */
export const hideSecrets = (text: string): string =>
  hidePasswords(text).replace(assignment, '$1***').replace(labelled, '$1***')
