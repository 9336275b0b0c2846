/** The headers with which a browser may show a file that a user's code wrote. */
import { posix } from 'node:path'

/** Scripts and style sheets must never get their own types, because the console trusts those of its origin. */
const shownTypes = new Map<string, string>([
  ...['png', 'jpeg', 'gif', 'webp'].map((name) => [`.${name}`, `image/${name}`] as const),
  ['.jpg', 'image/jpeg'],
  ['.svg', 'image/svg+xml'],
  ...['.html', '.htm'].map((name) => [name, 'text/html; charset=utf-8'] as const),
  ...['.txt', '.log', '.md', '.json', '.yaml'].map((name) => [name, 'text/plain; charset=utf-8'] as const),
])

/** Without `allow-same-origin`, the page gets an opaque origin: no cookie, storage or window of the console. */
const policy = [
  'sandbox allow-scripts',
  "default-src 'none'",
  "script-src 'unsafe-inline' 'unsafe-eval'",
  "style-src 'unsafe-inline'",
  'img-src data: blob:',
  'font-src data:',
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ')

export function buildUserFileHeaders(name: string, bytes: number): Record<string, string> {
  const type = shownTypes.get(posix.extname(name).toLowerCase())
  const encoded = Buffer.from(posix.basename(name))
    .toString('latin1')
    .replaceAll(/[^\w.-]/g, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)
  return {
    'content-type': type ?? 'application/octet-stream',
    'content-length': String(bytes),
    'content-disposition': `${type === undefined ? 'attachment' : 'inline'}; filename*=UTF-8''${encoded}`,
    'content-security-policy': policy,
    'x-content-type-options': 'nosniff',
    'referrer-policy': 'no-referrer',
    'cache-control': 'no-store',
  }
}
