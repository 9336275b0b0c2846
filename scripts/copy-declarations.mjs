// Copies the type declarations that some entries need. An index re-exports a whole workspace, whose types would bring in
// libraries such as the AWS SDK, so re-exports that nobody imports are dropped.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import { dirname, join, resolve } from 'node:path'
import { pathFrom } from './bundle-cli.mjs'
import { installed } from './bundle-library.mjs'
import { root } from './install.mjs'

/** Statements as the compiler writes them, one to a line. */
const reExport = /^export (?:type )?(?:\*|\{(.*)\}) from ['"](.+)['"];\n/gm
const imported = /(?:^import (?:type )?\{(.*)\} from |^import (?:.* from )?|\bimport\()['"]([^'"]+)['"]/gm
const everything = '*'

/**
 * @param {string[]} entries declaration files, after `importByPath`
 * @param {string} directory takes the place of the repository's root
 * @returns {Set<string>} the packages that the copies import
 */
export function copyDeclarations(entries, directory) {
  const wanted = new Map()
  const copies = new Map()
  const packages = new Set()
  const follow = (from, path, names) => {
    if (path.startsWith('.')) want(declarationOf(from, path), names)
    else if (installed.test(path)) packages.add(installed.exec(path)[1])
    else if (!isBuiltin(path)) want(typesOf(path), [everything])
  }
  function want(file, names) {
    const before = wanted.get(file)
    if (before !== undefined && names.every((name) => before.includes(name))) return
    const all = [...(before ?? []), ...names]
    wanted.set(file, all)
    const next = []
    const text = readFileSync(file, 'utf8').replaceAll(reExport, (statement, list, path) => {
      const offered = list === undefined ? null : namesIn(list, -1)
      const isUsed = (name) => offered?.includes(name) ?? mentions(declarationOf(file, path), name)
      if (!all.includes(everything) && !all.some(isUsed)) return ''
      next.push([path, list === undefined ? all : namesIn(list, 0)])
      return statement
    })
    copies.set(file, text)
    for (const [, list, path] of text.replaceAll(/\/\*\*[^]*?\*\//g, '').matchAll(imported))
      next.push([path, list === undefined ? [everything] : namesIn(list, 0)])
    for (const [path, needed] of next) follow(file, path, needed)
  }
  for (const entry of entries) want(entry, [everything])
  for (const [file, text] of copies) {
    const folder = dirname(copyOf(file, directory))
    const link = (statement, _list, path) =>
      path.startsWith('.') || installed.test(path) || isBuiltin(path) || !copies.has(typesOf(path))
        ? statement
        : `${statement.slice(0, -path.length - 2)}'./${pathFrom(folder, copyOf(typesOf(path), directory)).replace(/\.d\.cts$/, '.cjs')}'`
    mkdirSync(folder, { recursive: true })
    writeFileSync(copyOf(file, directory), text.replaceAll(imported, link))
  }
  return packages
}

/** The declarations of a library whose code is in the bundle. Those in use are CommonJS, and have one file each. */
function typesOf(name) {
  const folder = join(root, 'node_modules', name)
  const manifest = join(folder, 'package.json')
  const { types = 'index.d.ts' } = existsSync(manifest) ? JSON.parse(readFileSync(manifest, 'utf8')) : {}
  return join(folder, types)
}

const copyOf = (file, directory) =>
  join(directory, pathFrom(root, file).replace(/^node_modules\/(.*)\.d\.ts$/, 'types/$1.d.cts'))

const declarationOf = (from, path) => resolve(dirname(from), path.replace(/\.[jt]s$/, '.d.ts'))

/** Reads `a, type b as c`. `side` is 0 for the names before `as`, and -1 for those after it. */
const namesIn = (list, side) =>
  list.split(',').map((item) =>
    item
      .trim()
      .replace(/^type /, '')
      .split(' as ')
      .at(side),
  )

/** Whether `export *` of this file may provide the name. */
function mentions(file, name) {
  const text = readFileSync(file, 'utf8')
  if (new RegExp(`^export .*\\b${name}\\b`, 'm').test(text)) return true
  return [...text.matchAll(reExport)].some(
    ([, list, path]) => list === undefined && mentions(declarationOf(file, path), name),
  )
}
