// Copies the type declarations that some entries need. An index re-exports a whole workspace, whose types would bring in
// libraries such as the AWS SDK, so only the statements that the entries' exports lead to are kept.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import { dirname, join, resolve } from 'node:path'
import { pathFrom } from './bundle-cli.mjs'
import { installed } from './bundle-library.mjs'
import { root } from './install.mjs'
import { everything, readStatements } from './read-declarations.mjs'

const imported = /(?:^import (?:type )?\{(.*)\} from |^import (?:.* from )?|\bimport\()['"]([^'"]+)['"]/gm

/**
 * @param {string[]} entries declaration files, after `importByPath`
 * @param {string} directory takes the place of the repository's root
 * @returns {Set<string>} the packages that the copies import
 */
export function copyDeclarations(entries, directory) {
  const { copies, libraries } = selectStatements(entries)
  const packages = new Set()
  for (const name of libraries) {
    if (installed.test(name)) packages.add(installed.exec(name)[1])
    else if (!isBuiltin(name)) {
      const text = readFileSync(typesOf(name), 'utf8')
      copies.set(typesOf(name), text)
      for (const [, , path] of text.replaceAll(/\/\*\*[^]*?\*\//g, '').matchAll(imported)) libraries.add(path)
    }
  }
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

/** Gives the text that is needed of each of our files, and the libraries that it imports. */
function selectStatements(entries) {
  const parsed = new Map()
  const files = new Set()
  const kept = new Set()
  const libraries = new Set()
  const read = (file) => parsed.get(file) ?? parsed.set(file, readStatements(file)).get(file)
  const findExports = (file, name) =>
    read(file).filter(({ exports, forwards }) => {
      if (name === everything) return (exports ?? forwards) !== undefined
      return forwards ? findExports(declarationOf(file, forwards), name).length > 0 : exports === name
    })
  function want(file, name) {
    const statements = findExports(file, name)
    if (statements.length === 0 && name !== everything) throw new Error(`${file} does not export ${name}`)
    files.add(file)
    for (const statement of statements) {
      keep(file, statement)
      if (statement.forwards) want(declarationOf(file, statement.forwards), name)
    }
  }
  function keep(file, statement) {
    if (kept.has(statement)) return
    kept.add(statement)
    for (const other of read(file)) if (statement.mentions?.includes(other.declares)) keep(file, other)
    for (const [path, name] of statement.imports ?? [])
      if (path.startsWith('.')) want(declarationOf(file, path), name)
      else libraries.add(path)
  }
  for (const entry of entries) want(entry, everything)
  // Without an export list, a declaration file would export its private names too.
  const print = (file) =>
    `${read(file)
      .map((each) => (kept.has(each) ? each.text : ''))
      .join('')}export {};\n`
  return { copies: new Map([...files].map((file) => [file, print(file)])), libraries }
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
