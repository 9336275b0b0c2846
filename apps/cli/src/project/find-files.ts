/** Finds the files of a folder that may hold DAGs. */
import { isMapping } from '@celeriac/core'
import { defaultDagLimits, ProblemList, readYaml } from '@celeriac/dag'
import { createReadStream, existsSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { join, relative, resolve, sep } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { usageFault } from '../cli-fault.ts'
import { listIgnored } from './git-source.ts'
import type { Project } from './project-file.ts'
import { projectFileName } from './targets.ts'

const skippedName = /^(?:\..*|__pycache__|__MACOSX|node_modules|site-packages|tests?|conftest\.py)$/
/** A folder with one of these is a virtual environment, a cache or another project. */
const foreignMarks = ['pyvenv.cfg', 'conda-meta', 'CACHEDIR.TAG', projectFileName]
const sourceName = /\.(?:ya?ml|json|py)$/i

export const pathWithin = (root: string, file: string): string =>
  relative(root, file).replaceAll(sep, '/').normalize('NFC')

/** As in .gitignore, a pattern without a slash matches at any depth. */
function toPattern(glob: string): RegExp {
  const wildcards: Readonly<Record<string, string>> = {
    '**/': '(?:.*/)?',
    '**': '.*',
    '*': '[^/]*',
    '?': '[^/]',
  }
  const source = glob
    .replaceAll(/^\.?\/|\/$/g, '')
    .replaceAll(/\*\*\/?|[^\w/]/g, (sign) => wildcards[sign] ?? `\\${sign}`)
  return new RegExp(`${/\/./.test(glob) ? '^' : '(?:^|/)'}${source}(?:/|$)`)
}

export const isExcluded = (file: string, project: Project | null): boolean =>
  project?.exclude.some((glob) => toPattern(glob).test(pathWithin(project.root, file))) === true

/** Absolute paths, sorted. Throws for what cannot be read, because its DAGs would seem to have left the folder. */
export async function findFiles(folder: string, project: Project | null): Promise<string[]> {
  const ignored = await listIgnored(folder)
  const seen = new Set([realpathSync(folder)])
  const [files, links]: [string[], string[]] = [[], []]
  const visit = (path: string): void => {
    const [real, stats] = [realpathSync(path), statSync(path)]
    if (seen.has(real)) return
    seen.add(real)
    if (stats.isFile() && sourceName.test(path)) files.push(path)
    else if (stats.isDirectory() && !foreignMarks.some((mark) => existsSync(join(path, mark)))) enter(path)
  }
  const enter = (parent: string): void => {
    for (const entry of readdirSync(parent, { withFileTypes: true })) {
      const path = join(parent, entry.name)
      if (skippedName.test(entry.name) || entry.name === projectFileName) continue
      if (ignored.has(path) || isExcluded(path, project)) continue
      if (entry.isSymbolicLink()) links.push(path)
      else if (entry.isDirectory() || sourceName.test(path)) visit(path)
    }
  }
  enter(resolve(folder))
  // Links come last, so that a file with two paths gets its real one. The list grows while it is read.
  for (const link of links) {
    if (existsSync(link)) visit(link)
    else if (sourceName.test(link) || !/\.\w+$/.test(link))
      throw usageFault(
        `${relative('.', link)} is a broken link; fix it, or list it under exclude in ${projectFileName}`,
      )
  }
  return files.toSorted()
}

/** Whether a YAML or JSON file is meant as a DAG document, even if it is broken. */
export async function isDagDocument(file: string): Promise<boolean> {
  const head = await buffer(createReadStream(file, { end: defaultDagLimits.bytes - 1 }))
  // Keys are ASCII, so this finds them in any encoding.
  const text = head
    .toString('latin1')
    .replaceAll('\0', '')
    .replace(/^[\x80-\xff]+/, '')
    .replaceAll(/[\x80-\xff]/g, 'x')
  const section = /\boperator_(?:details|list|rels)\b/
  if (!section.test(text) && !/^(?:dag|[\s{]{0,5}"dag") *:/m.test(text)) return false
  const root = readYaml(text, defaultDagLimits, new ProblemList(text, defaultDagLimits.problems))?.value
  if (root === undefined) return !/^apiVersion:/m.test(text)
  if (!isMapping(root)) return typeof root === 'string'
  const keys = [root, ...Object.values(root)].filter(isMapping).flatMap(Object.keys)
  return keys.some((key) => section.test(key)) || root['dag'] === null || isMapping(root['dag'])
}
