/** Writes a target's values into a document. It edits parsed values, so no variable can change the structure of the YAML. */
import { isMapping, stringifyExact, type Exact, type JsonValue } from '@celeriac/core'
import { defaultDagLimits, nodeAt, ProblemList, readYaml, sqlTokens, usualSchedule } from '@celeriac/dag'
import type { YamlMapping, YamlNode, YamlScalar } from '@celeriac/dag'
import type { PackedDocument } from '../steps/pack-document.ts'
import { applyEdits, moveProblems, type TextEdit } from '../steps/written-steps.ts'
import type { Target } from './project-file.ts'

type Path = readonly (string | number)[]

const reference = /\$?\$\{\{\s*(?:vars?|variables?)\.[^{}]*\}\}/g
const sqlPlace = /^(?:when|wait\.sql|params\.(?:query|sql|where|(?:expressions\.\d+\.)?expression))$/
const sqlName = /^[\p{L}\p{N}_.]*$/u

export function fillTarget(packed: PackedDocument, target: Target): PackedDocument {
  const edit = (
    { text, bundles, problems: earlier, relocate }: PackedDocument,
    listEdits: (root: YamlNode, text: string, problems: ProblemList) => TextEdit[],
  ): PackedDocument => {
    // The validation says what is wrong with a text that is not YAML.
    const root = readYaml(text, defaultDagLimits, new ProblemList(text, defaultDagLimits.problems))
    const problems = new ProblemList(text, defaultDagLimits.problems)
    if (root !== null) problems.locateIn(root)
    const edits = root === null ? [] : listEdits(root, text, problems)
    const found = problems.toProblems().map((each) => ({ ...each, suggestion: each.suggestion ?? null }))
    return {
      text: applyEdits(text, edits),
      bundles,
      problems: [...earlier, ...relocate(found)],
      relocate: (later) => relocate(moveProblems(later, text, edits)),
    }
  }
  const filled = edit(packed, (root, text, problems) => new Filler(text, target, problems).visit(root, []))
  return target.startsPaused ? edit(filled, pauseSchedule) : filled
}

/** The quotes in a flow mapping keep a JSON document valid. */
const writePair = ({ isFlow }: YamlMapping, key: string, value: boolean): string =>
  `${isFlow ? `"${key}"` : key}: ${value}`

function prependPair(mapping: YamlMapping, text: string, pair: string): TextEdit {
  const start = mapping.start + Number(mapping.isFlow)
  const indent = ' '.repeat(start - text.lastIndexOf('\n', start - 1) - 1)
  return { start, end: start, text: mapping.isFlow ? ` ${pair},` : `${pair}\n${indent}` }
}

const isBlock = ({ form }: YamlScalar): boolean => form === 'literal' || form === 'folded'

/** A document's own `start_paused` takes precedence. */
function pauseSchedule(root: YamlNode, text: string): TextEdit[] {
  const node = [nodeAt(root, 'schedule'), nodeAt(root, 'dag', 'schedule')].find((each) => each?.value != null)
  if (node === undefined || nodeAt(node, 'start_paused') !== undefined) return []
  if (node.kind === 'mapping' && !node.isAlias)
    return [prependPair(node, text, writePair(node, 'start_paused', true))]
  const usual = usualSchedule(node.value, null)
  if (typeof usual !== 'string' && !isMapping(usual)) return []
  const paused = JSON.stringify({
    ...(typeof usual === 'string' ? { cron: usual.trim() } : usual),
    start_paused: true,
  })
  if (node.isAlias || node.kind !== 'scalar' || !isBlock(node))
    return [{ start: node.start, end: node.end, text: paused }]
  return [{ start: text.slice(0, node.start).search(/[|>][^\n]*\n\s*$/), end: node.end, text: `${paused}\n` }]
}

class Filler {
  readonly #text: string
  readonly #target: Target
  readonly #problems: ProblemList

  constructor(text: string, target: Target, problems: ProblemList) {
    this.#text = text
    this.#target = target
    this.#problems = problems
  }

  /** Merged and aliased nodes are visited at each use. The last edit of a place wins, so an operator's takes precedence over its anchor's. */
  visit(node: YamlNode, path: Path): TextEdit[] {
    if (node.kind === 'scalar') return node.isAlias ? [] : this.#fill(node, path)
    if (node.kind === 'sequence')
      return node.items.flatMap((item, index) => this.visit(item, [...path, index]))
    return [...node.entries].flatMap(([key, entry]) => {
      if (key.search(reference) >= 0) this.#refuse([...path, key], 'a variable cannot be part of a key')
      return this.visit(entry.node, [...path, key])
    })
  }

  #fill(node: YamlScalar, path: Path): TextEdit[] {
    const { value, start, end } = node
    const uses = typeof value === 'string' ? [...value.matchAll(reference)] : []
    if (typeof value !== 'string' || uses.length === 0) return []
    if (uses[0]?.[0] === value && !value.startsWith('$$') && !isBlock(node))
      return [{ start, end, text: stringifyExact(this.#lookUp(value, path)) }]
    const texts = uses.map(({ 0: written, index }) =>
      written.startsWith('$$') ? written.slice(1) : this.#spell(written, value.slice(0, index), path),
    )
    const next = (): string => texts.shift() ?? ''
    if (!isBlock(node)) return [{ start, end, text: JSON.stringify(value.replaceAll(reference, next)) }]
    if (texts.some((text) => /^\s|\p{Cc}/u.test(text))) {
      this.#refuse(
        path,
        'a variable with a line break or a leading space cannot stand in a block; write the text in quotes',
      )
      return []
    }
    return [...this.#text.slice(start, end).matchAll(reference)].map(({ 0: written, index }) => ({
      start: start + index,
      end: start + index + written.length,
      text: next(),
    }))
  }

  #lookUp(written: string, path: Path): Exact {
    const name = written.slice('${{'.length, -'}}'.length).trim()
    const { variables } = this.#target
    const found = variables.get(name.replace(/^vars\./, ''))
    if (found !== undefined) return found
    const nearest = this.#problems.nearest(name.replace(/^\w+\./, ''), [...variables.keys()])
    const advice = nearest === undefined ? 'define it in the project file' : `did you mean vars.${nearest}?`
    this.#problems.add({ code: 'unknown_variable', message: `there is no ${name}; ${advice}`, path })
    return { value: 'x' }
  }

  /** The variable as a part of a longer text, of which `before` is the start. */
  #spell(written: string, before: string, path: Path): string {
    const exact = this.#lookUp(written, path)
    const { value } = exact
    const place = path[1] === 'operator_details' ? path.slice(3).join('.') : ''
    const refuse = (fault: string): string => this.#refuse(path, `${written} ${fault}`)
    if (place === 'params.code')
      return refuse('cannot be written into code; pass it to the code through its params')
    const token = sqlPlace.test(place) ? sqlTokens(`${before} `, true).at(-1) : undefined
    const quote = token?.kind === 'string' || token?.kind === 'quoted' ? token.text.charAt(0) : null
    const text = typeof value === 'string' ? value : stringifyExact(exact)
    if (
      token !== undefined &&
      /[\\\n]/.test(
        [value]
          .flat()
          .filter((item) => typeof item === 'string')
          .join(''),
      )
    )
      return refuse(
        'has a backslash or a line break, which dialects read differently; make it the default of a parameter',
      )
    if (token !== undefined && quote === null && Array.isArray(value)) return value.map(sqlLiteral).join(', ')
    if (typeof value === 'object') return refuse('is a list or a mapping, so it must be the whole value')
    if (/^(?:http|params)\.body$/.test(place) && /["\\<&\n]/.test(text))
      return refuse('would change the structure of this body; write the body as a mapping')
    if (token === undefined || token.kind === 'comment') return text
    if (quote !== null) return text.replaceAll(quote, quote + quote)
    if (typeof value !== 'string') return text.startsWith('-') ? `(${text})` : text
    return sqlName.test(text)
      ? text
      : refuse(`is no plain name; put it in 'single quotes' for a value, or "double quotes" for a name`)
  }

  #refuse(path: Path, message: string): string {
    this.#problems.add({ code: 'invalid_value', message, path })
    return 'x'
  }
}

const sqlLiteral = (item: JsonValue): string =>
  typeof item === 'string' ? `'${item.replaceAll("'", "''")}'` : JSON.stringify(item)
