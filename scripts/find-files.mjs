// `npm pack --dry-run` would list these files too, but it compresses them all first.
import { readdirSync } from 'node:fs'
import { join, posix } from 'node:path'

/**
 * The files that an entry of `files` in package.json selects. It may have `*` and `**`, and a folder stands for its content.
 * @param {string} root
 * @param {string} pattern
 * @returns {string[]} paths relative to `root`
 */
export function findFiles(root, pattern) {
  /** @type {(folder: string, parts: string[]) => string[]} */
  const search = (folder, [part = '*', ...rest]) => {
    if (part === '**') return [...search(folder, rest), ...search(folder, ['*', part, ...rest])]
    const matcher = new RegExp(`^${part.replaceAll('.', '\\.').replaceAll('*', '.*')}$`)
    return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
      // A running Python creates and renames files in its cache.
      if (!matcher.test(entry.name) || entry.name === '__pycache__') return []
      const path = posix.join(folder, entry.name)
      if (entry.isDirectory()) return search(path, rest)
      return rest.length === 0 ? [path] : []
    })
  }
  return search('', pattern.split('/'))
}
