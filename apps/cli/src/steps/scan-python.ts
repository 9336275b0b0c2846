/** Finds the modules and files that Python source refers to. It never runs the code, and tolerates syntax errors. */

export type Reference = { readonly line: number } & (
  | {
      readonly kind: 'module'
      /** The number of leading dots: 0 for an absolute import. */
      readonly level: number
      readonly parts: readonly string[]
    }
  /** `text` is a string in the code that may be a path. The other two come from `# celeriac: …` comments. */
  | { readonly kind: 'text' | 'include' | 'exclude'; readonly path: string }
)

const commentOrString =
  /#[^\n]*|"""(?:[^\\]|\\[^])*?"""|'''(?:[^\\]|\\[^])*?'''|"(?:[^"\\\n]|\\[^])*"|'(?:[^'\\\n]|\\[^])*'/g
const directive = /^#\s*celeriac:\s*(include|exclude)\s+(\S.*)/
const importStatement =
  /(?<=^|[;:])[ \t]*(?:from\b[ \t]*(\.*)[ \t]*([\p{ID_Continue}.]*?)[ \t]*\bimport\b[ \t]*(\([^)]*\)|[^;\n]*)|import[ \t]+([^;\n]*))/gmu
const dottedName = /^\.*\p{ID_Continue}+(?:\.\p{ID_Continue}+)*$/u
const longestPath = 1_024
const mostJoinedParts = 8

/** `source` has only \n as line breaks. */
export function scanPython(source: string): Reference[] {
  const references: Reference[] = []
  const namesModules = /\b(?:import_module|__import__|__all__)\b/.test(source)
  let lineAt = countLines(source)
  let [joined, joinedEnd]: [string[], number] = [[], 0]
  const code = source.replaceAll(commentOrString, (token, offset: number) => {
    const line = lineAt(offset)
    const [, kind, path = ''] = directive.exec(token) ?? []
    if (kind === 'include' || kind === 'exclude') references.push({ kind, path: path.trim(), line })
    const text = token.startsWith('#') ? '' : token.slice(1, -1)
    if (text !== '' && text.length <= longestPath && !text.includes('\n')) {
      // `folder / "data" / "rates.csv"` and `join("data", "rates.csv")` name one file with several strings.
      const continues = /^\s*\)?\s*[,/]\s*$/.test(source.slice(joinedEnd, offset))
      joined = [...(continues ? joined.slice(1 - mostJoinedParts) : []), text]
      joinedEnd = offset + token.length
      for (const at of joined.keys())
        references.push({ kind: 'text', path: joined.slice(at).join('/'), line })
      if (namesModules && dottedName.test(text)) {
        const name = text.replace(/^\.+/, '')
        for (const level of [0, 1]) references.push({ kind: 'module', level, parts: name.split('.'), line })
      }
    }
    return token.replaceAll(/[^\n]/g, ' ')
  })
  lineAt = countLines(source)
  for (const match of code.replaceAll('\\\n', '  ').matchAll(importStatement)) {
    const [, dots = '', from = '', members, modules = ''] = match
    const base = from === '' ? [] : from.split('.')
    // A member may be a submodule. Its package is found on the way to it.
    for (const item of (members ?? modules).replaceAll(/[()]/g, '').split(',')) {
      const [name = ''] = item.trim().split(/\s/)
      const parts = [...base, ...name.split('.')].filter((part) => part !== '' && part !== '*')
      references.push({ kind: 'module', level: dots.length, parts, line: lineAt(match.index) })
    }
  }
  return references
}

/** Returns the line of each offset. Offsets must be asked in ascending order. */
function countLines(text: string): (offset: number) => number {
  let [line, counted] = [1, 0]
  return (offset) => {
    for (; counted < offset; counted += 1) if (text[counted] === '\n') line += 1
    return line
  }
}
