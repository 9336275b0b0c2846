import { readFileSync } from 'node:fs'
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
