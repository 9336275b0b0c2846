import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

function resolveSource(root: string, from: string, specifier: string): string {
  if (specifier.startsWith('.')) return join(dirname(from), specifier)
  const [, name, ...subpath] = specifier.split('/')
  const { exports } = JSON.parse(readFileSync(join(root, 'packages', name, 'package.json'), 'utf8'))
  return join(root, 'packages', name, exports[['.', ...subpath].join('/')]['@celeriac/source'])
}

/** The exported values and types, each with the comment on its declaration, which is the one that an editor shows. */
export function readComments(root: string, file: string): Map<string, string | undefined> {
  const text = readFileSync(file, 'utf8')
  const comments = new Map<string, string | undefined>()
  const declared =
    /(\/\*\*(?:(?!\*\/)[^])*\*\/\n)?^export (?:abstract |async )?(?:function|class|const|interface|type) (\w+)/gm
  for (const [, comment = '', name] of text.matchAll(declared))
    if (!comments.has(name)) comments.set(name, comment)
  for (const [, list, specifier] of text.matchAll(/^export (?:type )?(?:\*|\{([^}]*)\}) from '(.+)'/gm)) {
    const theirs = readComments(root, resolveSource(root, file, specifier))
    for (const name of list?.match(/\w+(?=\s*(?:,|$))/g) ?? theirs.keys())
      comments.set(name, theirs.get(name))
  }
  return comments
}

/** The names of the methods and getters that the sources in this folder mark `@internal`. */
export function listInternalMembers(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => readFileSync(join(folder, file), 'utf8'))
    .flatMap((text) => [...text.matchAll(/@internal\s+\*\/\n +(?:async |get )?(\w+)\(/g)])
    .map(([, name]) => name)
}
