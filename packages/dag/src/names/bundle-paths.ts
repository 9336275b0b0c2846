/** The rules for the paths in a bundle. A path that passes can be written below a folder on any worker's file system. */

const maxPathCharacters = 1_024
const maxSegmentBytes = 255
const encoder = new TextEncoder()

/** Says why the text cannot be a path in a bundle, or returns null. */
export function bundlePathFault(path: string): string | null {
  if (path.length > maxPathCharacters) return `must have at most ${maxPathCharacters} characters`
  if (path.includes('\\')) return 'must use / between folders, not a backslash'
  if (/^(?:\/|[A-Za-z]:)/.test(path)) return 'must be a relative path'
  if (/[\p{Cc}\p{Surrogate}]/u.test(path)) return 'must not contain control characters'
  const segments = path.split('/')
  if (segments.some((segment) => ['', '.', '..'].includes(segment)))
    return 'must not have ".", ".." or an empty name as a part'
  if (segments.some((segment) => encoder.encode(segment).length > maxSegmentBytes))
    return `must not have a part longer than ${maxSegmentBytes} bytes`
  return null
}

export interface PathFault {
  readonly path: string
  readonly message: string
}

/** Finds bad paths, and paths that cannot exist together. macOS and Windows ignore case, so names must differ in more. */
export function findBundlePathFaults(paths: readonly string[]): PathFault[] {
  const seen = new Map<string, { readonly spelling: string; readonly isFile: boolean }>()
  const findClash = (path: string): string | null => {
    let spelling = ''
    for (const segment of path.split('/')) {
      spelling += spelling === '' ? segment : `/${segment}`
      const [key, isFile] = [spelling.normalize('NFC').toLowerCase(), spelling === path]
      const known = seen.get(key)
      if (known === undefined) seen.set(key, { spelling, isFile })
      else if (known.spelling !== spelling)
        return `clashes with ${known.spelling} on file systems that ignore case; rename one of them`
      else if (known.isFile || isFile) return `uses ${spelling} both as a file and as a folder`
    }
    return null
  }
  return paths.flatMap((path) => {
    const message = bundlePathFault(path) ?? findClash(path)
    return message === null ? [] : [{ path, message }]
  })
}
