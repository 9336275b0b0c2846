// Resolves the names in tiers.mjs to test files, and selects the tests of some tiers.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * @typedef {'quick' | 'ci' | 'full'} Tier
 * @typedef {{ path: string, part: string, tier: Tier, titles?: Record<string, Tier> }} TestFile
 *   `titles`: the tests whose tier differs from their file's
 * @typedef {{ path: string, part: string, only?: string[], except?: string[] }} Selected
 */

/** Paths from `root` of all files in the folders that hold tests. */
export function listFiles(root, folders = ['packages', 'apps', 'examples', 'test']) {
  return folders.flatMap((folder) =>
    readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
      const path = `${folder}/${entry.name}`
      if (!entry.isDirectory()) return [path]
      return /^(\.|node_modules$|dist$|build$)/.test(entry.name) ? [] : listFiles(root, [path])
    }),
  )
}

/**
 * @param {string} root
 * @param {readonly TestFile[]} files with the tier of their part
 * @param {Partial<Record<Tier, readonly string[]>>} names as in tiers.mjs
 * @returns {TestFile[]}
 * @throws {Error} for a name that matches no test, or several files
 */
export function assignTiers(root, files, names) {
  const assigned = files.map((file) => ({ ...file, titles: {} }))
  for (const [tier, list] of Object.entries(names))
    for (const name of list) {
      const [ending, title] = name.split(' > ')
      const [file, ...others] = assigned.filter(({ path }) => `/${path}`.endsWith(`/${ending}`))
      if (file === undefined) throw new Error(`no test file is named ${ending}`)
      if (others.length > 0)
        throw new Error(`${ending} is ambiguous: ${[file, ...others].map(({ path }) => path).join(', ')}`)
      if (title === undefined) file.tier = tier
      else if (hasTitle(join(root, file.path), title)) file.titles[title] = tier
      else throw new Error(`${file.path} has no test "${title}"`)
    }
  return assigned
}

/** pytest ignores an unknown name in --deselect, and vitest never loads a file that is not selected. */
function hasTitle(path, title) {
  return readFileSync(path, 'utf8').includes(path.endsWith('.py') ? `def ${title}(` : title)
}

/**
 * @param {readonly TestFile[]} files
 * @param {readonly Tier[]} tiers
 * @returns {Selected[]}
 */
export function selectTiers(files, tiers) {
  return files.flatMap(({ path, part, tier, titles = {} }) => {
    const isIn = tiers.includes(tier)
    const exceptions = Object.keys(titles).filter((title) => tiers.includes(titles[title]) !== isIn)
    if (exceptions.length === 0) return isIn ? [{ path, part }] : []
    return [{ path, part, [isIn ? 'except' : 'only']: exceptions }]
  })
}
