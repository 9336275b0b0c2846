/**
 * Finds the code that a task can run: the files that declare it, and all that they import, now or on demand. It reads the
 * files and never runs them. An installed package counts by its name and version.
 */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { createRequire, isBuiltin } from 'node:module'
import path from 'node:path'
import { digest } from './journal-records.ts'

export interface SourceFile {
  readonly text: string
  /** Paths play no part in it, so every machine gets the same one. */
  readonly digest: string
  readonly imports: readonly string[]
}

const extensions = ['.js', '.mjs', '.cjs', '.ts', '.mts', '.cts', '.jsx', '.tsx']
/** The second group matches if the name goes on with a computed part, as in `./jobs/${name}.js`. */
const importPattern =
  /\b(?:from|import|require)\s*(?:\(\s*(?:\/\*.*?\*\/\s*)?)?['"`]([^'"`$\s]+)(\$\{|['"`]\s*\+)?/g
const packagePattern = /^(?:@[\w.-]+\/)?[\w.-]+/
const ownPackage = /^(?:celeriac$|@celeriac\/)/

const isFile = (file: string): boolean => statSync(file, { throwIfNoEntry: false })?.isFile() === true

/** A worker reads each file once, when it starts, because a deploy may overwrite the files while the worker runs. */
export class SourceFiles {
  readonly #files = new Map<string, SourceFile | null>()

  /** Files that cannot be read are left out. */
  collect(roots: readonly string[]): readonly SourceFile[] {
    const names = new Set(roots)
    const found: SourceFile[] = []
    for (const name of names) {
      if (!this.#files.has(name)) this.#files.set(name, readSource(name))
      const file = this.#files.get(name)
      if (!file) continue
      found.push(file)
      for (const imported of file.imports) names.add(imported)
    }
    return found
  }
}

function readSource(file: string): SourceFile | null {
  let text: string
  try {
    text = readFileSync(file, 'utf8')
    if (path.basename(file) === 'package.json') {
      const { name = '', version = '' } = JSON.parse(text) as Partial<Record<string, string>>
      return { text: '', digest: digest(name, version), imports: [] }
    }
  } catch {
    return null
  }
  const imports = [...text.matchAll(importPattern)].flatMap(([, specifier = '', computed]) => {
    try {
      return resolveImport(specifier, file, computed !== undefined)
    } catch {
      // The pattern also matches comments and imports of types.
      return []
    }
  })
  return { text, digest: digest(text), imports }
}

function resolveImport(specifier: string, importer: string, isComputed: boolean): readonly string[] {
  if (!specifier.startsWith('.')) return isBuiltin(specifier) ? [] : resolvePackage(specifier, importer)
  const folder = path.dirname(importer)
  if (isComputed) return listSources(path.resolve(folder, specifier.slice(0, specifier.lastIndexOf('/') + 1)))
  const target = path.resolve(folder, specifier)
  const stems = [target, target.replace(/\.[cm]?jsx?$/, ''), path.join(target, 'index')]
  const found = [target, ...stems.flatMap((stem) => extensions.map((each) => stem + each))].find(isFile)
  return found !== undefined && extensions.includes(path.extname(found)) ? [found] : []
}

/** A package of the same workspace is linked into `node_modules`, and changes without a new version. */
function resolvePackage(specifier: string, importer: string): readonly string[] {
  const [name = ''] = packagePattern.exec(specifier) ?? []
  if (ownPackage.test(name)) return []
  const { resolve } = createRequire(importer)
  const folders = name === '' ? [] : (resolve.paths(name) ?? [])
  const manifest = folders.map((each) => path.join(each, name, 'package.json')).find(existsSync)
  if (manifest !== undefined && realpathSync(manifest).includes('node_modules')) return [manifest]
  try {
    // This also follows `#imports`, and the path aliases of a TypeScript loader.
    return [resolve(specifier)]
  } catch {
    // A package that exports only ES modules cannot be resolved in this way.
    return manifest === undefined ? [] : listSources(path.dirname(realpathSync(manifest)))
  }
}

const listSources = (folder: string): readonly string[] =>
  readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const file = path.join(folder, entry.name)
    if (entry.name.startsWith('.') || entry.name === 'node_modules') return []
    return entry.isDirectory() ? listSources(file) : extensions.includes(path.extname(file)) ? [file] : []
  })
