// Splits a declaration file into statements. The compiler starts each on a line of its own, and indents what is inside.
import { readFileSync } from 'node:fs'

const statementStart =
  /(?<=[;}]\n)(?=(?:\/\*\*(?:(?!\*\/)[^])*\*\/\s*)*(?:export|import|declare|interface|type) )/
const comment = /^\s*\/\*\*[^]*?\*\//gm
const list = /^((?:import|export)(?: type)?) \{([^]*)\}(?: from ['"](.+)['"])?;$/m
const listItem = /(?:\/\*\*[^]*?\*\/\s*)?(?:type )?([\w$]+)(?: as ([\w$]+))?/g
const star = /^export (?:type )?\* from ['"](.+)['"];$/
const wholeImport = /^import (?:(?:type )?(?:\* as )?([\w$]+) from )?['"](.+)['"];$/
const declaration =
  /^(export )?(?:declare )?(?:abstract )?(?:class|const|function|interface|let|type) ([\w$]+)/

/** Stands for all the exports of a file. */
export const everything = '*'

/**
 * @typedef {object} Statement
 * @property {string} text
 * @property {string} [declares] the name that it has within the file
 * @property {string} [exports] the name that other files know it by
 * @property {string} [forwards] the path of an `export *`
 * @property {string[]} [mentions] words that may be names within the file
 * @property {[path: string, name: string][]} [imports]
 */

/** @returns {Statement[]} with one for each name in a list of imports or exports */
export const readStatements = (file) =>
  readFileSync(file, 'utf8')
    .replace(/^\/\/# sourceMappingURL=.*/m, '')
    .split(statementStart)
    .flatMap((text) => parseStatement(text, file))

function parseStatement(text, file) {
  const code = text.replaceAll(comment, '').trim()
  if (code === '') return []
  if (list.test(code)) return splitList(text.slice(0, text.search(list)), ...list.exec(text).slice(1))
  if (star.test(code)) return { text, forwards: star.exec(code)[1] }
  const [, alias, source] = wholeImport.exec(code) ?? []
  if (source !== undefined) return { text, declares: alias, imports: [[source, everything]] }
  const [, exported, name] = declaration.exec(code) ?? []
  if (name === undefined)
    throw new Error(`${file}: teach read-declarations.mjs to read "${code.slice(0, 80)}"`)
  const inline = [...code.matchAll(/\bimport\(['"]([^'"]+)['"]\)(?:\.([\w$]+))?/g)]
  return {
    text,
    declares: name,
    exports: exported && name,
    mentions: code.match(/[\w$]+/g),
    imports: inline.map(([, path, member = everything]) => [path, member]),
  }
}

/** Each export starts a line, because the compiler ignores a comment such as `@deprecated` that follows a brace. */
function splitList(comments, keyword, items, path) {
  const isImport = keyword.startsWith('import')
  return [...items.matchAll(listItem)].map(([item, name, alias = name]) => ({
    text: `${isImport ? '' : comments}${keyword} {${isImport ? ' ' : '\n'}${item} }${path === undefined ? '' : ` from '${path}'`};\n`,
    ...(isImport ? { declares: alias } : { exports: alias }),
    ...(path === undefined ? { mentions: [name] } : { imports: [[path, name]] }),
  }))
}
