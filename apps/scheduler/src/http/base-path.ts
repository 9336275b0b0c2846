/** The path under which a reverse proxy publishes the scheduler: empty, or such as `/celeriac`. */
import { z } from 'zod'

/** Only characters that need no escaping in a URL, an HTML attribute or a cookie's name. */
export const basePathSetting = (): z.ZodType<string> =>
  z
    .string()
    .trim()
    .regex(/^(\/[\w~-][\w.~-]*)*\/?$/, {
      error: 'must be a path such as /celeriac, of letters, digits and . _ ~ -',
    })
    .transform((path) => path.replace(/\/$/, ''))

/** Removes the base path from a request's URL. A URL without it is unchanged, because the proxy may have removed it. */
export function stripBasePath(url: string, basePath: string): string {
  if (!url.startsWith(basePath)) return url
  const rest = url.slice(basePath.length)
  if (rest.startsWith('/')) return rest
  return rest === '' || rest.startsWith('?') ? `/${rest}` : url
}
