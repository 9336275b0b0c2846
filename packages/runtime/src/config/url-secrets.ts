/** Secrets in the value of a URL setting. The value may be malformed, so a URL parser cannot find them. */

/** Splits Celery's failover list, `amqp://a;amqp://b`. A semicolon inside a password or virtual host stays. */
export const splitBrokerUrls = (text: string): string[] => text.split(/;\s*(?=[a-z][a-z0-9+]*:\/\/)/i)

export const percentEncodeAdvice =
  'percent-encode special characters in the password: / as %2F, # as %23, ? as %3F, & as %26, @ as %40'

const schemePrefix = /^\s*[a-z][a-z0-9+.-]*:\/\//i
/** A path in these URLs may hold an `@`. */
const pathWithAt = /^\s*(?:(?:https?|s3):\/\/[\w.-]+|[a-z+]+:\/\/)\//i
const parameterValue = /^([^?]*\?(?:\w+=[^&#]*&)*?\w+=)[^&#@]*@/

/** Returns the position of the `@` that may end a password, or -1. One in a parameter's value does not count. */
function findLoginEnd(url: string): number {
  if (pathWithAt.test(url)) return -1
  const [, beforeValue = url] = parameterValue.exec(url) ?? []
  // Without a host and a port in front of it, the `?` is itself part of the password.
  const hasAddress = /:\/\/(?:[^/?#]*@)?(?:[\w.%-]+|\[[^\]]*\])(?::\d+)?(?:,[^/?#@]*)?[/?]/.test(url)
  return (hasAddress ? beforeValue : url).lastIndexOf('@')
}

/** True if the parser of URLs would take a part of the password for the port, a parameter or the fragment. */
export function hasUnencodedPassword(url: string): boolean {
  const [, authority = '', rest = ''] = /:\/\/([^/?#]*)(.*)$/s.exec(url) ?? []
  if (findLoginEnd(url) < url.length - rest.length) return false
  // A path or a parameter's value may hold an `@`.
  const hasValidPorts = authority
    .replace(/^.*@/, '')
    .split(',')
    .every((host) => /^(?:\[[^\]]*\]|[^:]+)(?::\d+)?$/.test(host))
  return !hasValidPorts || /#.*@|\?(?:.*&)?[^=&]*@/.test(rest)
}

/**
 * Hides everything in a URL, or a list of them, that may be a secret. That includes a user without a password, because the
 * colon may be missing, and all that follows a password parameter, because the password may hold an `&`.
 */
export const hideUrlSecrets = (text: string): string => splitBrokerUrls(text).map(hideInOneUrl).join(';')

function hideInOneUrl(text: string): string {
  const url = text.replace(/([?&;]\w*password=).*$/is, '$1***')
  const end = findLoginEnd(url)
  if (end === -1) return url
  const [scheme = ''] = schemePrefix.exec(url) ?? []
  const [user = ''] = scheme === '' ? [] : (/^[\w.%-]*:/.exec(url.slice(scheme.length, end)) ?? [])
  return `${scheme}${user}***${url.slice(end)}`
}
