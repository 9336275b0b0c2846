/** Finds the place in a document's text for a failure that an operator has reported by its canonical parameters. */
import { isMapping } from '@celeriac/core'
import type { AlgorithmCatalog } from '../../manifest/algorithm-catalog.ts'
import type { AlgorithmManifest } from '../../manifest/manifest.ts'
import { canonicalParamName, nestedAlgorithm, plainParamName } from '../../manifest/param-names.ts'
import { defaultDagLimits } from '../limits.ts'
import { readYaml } from '../yaml/read-yaml.ts'
import { offsetOf } from '../yaml/yaml-tree.ts'
import { type DocumentPath, formatPath, valueAt } from './document-path.ts'
import { ProblemList, type ProblemPlace } from './problem-list.ts'
import { subjectAt } from './problem-subject.ts'

export interface FailurePlace {
  /** Below the operator's `params`. Empty for the operator as a whole. */
  readonly path: DocumentPath
  readonly is_key?: boolean | undefined
  /** The wrong name. */
  readonly word?: string | undefined
  /** Present if the word is part of a longer text: how often it occurs there before this place. */
  readonly occurrence?: number | undefined
  readonly suggestion?: string | null | undefined
}

type Position = { readonly line: number; readonly column: number }
type Located = ProblemPlace & { readonly suggestion: string | null; readonly position?: Position }

/** A name that needs quotes neither in YAML nor in SQL, so that it can replace another one as it is. */
const isBare = (name: string): boolean => /^[\p{L}_][\p{L}\p{N}_]*$/u.test(name)

/** `source` must be a valid document. A condition reports its `when` as the parameter `expression`. */
export function createFailureLocator(
  source: string,
  algorithms: AlgorithmCatalog,
): (operatorId: string, place: FailurePlace, part?: 'params' | 'when') => Located {
  const text = source.replace(/^\uFEFF/, '')
  const root = readYaml(text, defaultDagLimits, new ProblemList(text, defaultDagLimits.problems))
  const document = root?.value

  return (operatorId, place, part = 'params') => {
    const base = ['dag', 'operator_details', operatorId]
    const steps = part === 'when' ? ['when'] : writtenPath(place.path, valueAt(document, base), algorithms)
    const path = [...base, ...steps]
    const isKey = place.is_key === true || steps.length === 0
    const start = root === null ? 0 : offsetOf(root, path, isKey ? 'key' : 'value')
    const written = isKey ? path.at(-1) : valueAt(document, path)
    const { word, occurrence, suggestion = null } = place
    const subject = { path: formatPath(path), ...subjectAt(path, document) }
    const located = { ...subject, ...positionAt(text, start), suggestion: null }
    if (word === undefined || typeof written !== 'string') return located
    if (occurrence === undefined) {
      const canReplace = suggestion !== null && written === word && !/[\s,:[\]{}]/.test(word)
      if (!canReplace) return located
      return { ...located, suggestion: isBare(suggestion) ? suggestion : JSON.stringify(suggestion) }
    }
    // A reference was replaced by its value, which may hold the word too.
    const inValue =
      written.includes('${{') && written.split(word).length !== 2 ? -1 : nthIndex(written, word, occurrence)
    if (inValue < 0) return located
    const position = positionAt(written, inValue)
    const inText = nthIndex(text, word, occurrence, start)
    // An alias or an escape makes the text differ from the value.
    const neighbour = /^[\w ]*/.exec(written.slice(inValue + word.length))?.[0].split(' ')[0] ?? ''
    const isFound = inText >= 0 && text[start] !== '*' && text.startsWith(word + neighbour, inText)
    if (!isFound) return { ...located, position }
    const canReplace = suggestion !== null && isBare(word) && isBare(suggestion)
    return { ...subject, ...positionAt(text, inText), position, suggestion: canReplace ? suggestion : null }
  }
}

/** The steps from the operator to a parameter, by the names that the document uses. */
function writtenPath(path: DocumentPath, details: unknown, algorithms: AlgorithmCatalog): DocumentPath {
  const [name, key, ...rest] = path
  const algoName = valueAt(details, ['algo_name'])
  const manifest = typeof algoName === 'string' ? algorithms.get(algoName) : undefined
  if (typeof name !== 'string' || manifest === undefined) return []
  const params = valueAt(details, ['params']) as Parameters<typeof isMapping>[0]
  const written = isMapping(params) ? params : {}
  const unwritten = algoName === manifest.algo_name ? name : plainParamName(manifest, name)
  const parameter = findKey(manifest, name, written) ?? unwritten
  if (key === undefined) return ['params', parameter]
  const nested = nestedAlgorithm(manifest, name, written, algorithms)
  return ['params', parameter, (nested && findKey(nested, key, written[parameter])) ?? key, ...rest]
}

const findKey = (manifest: AlgorithmManifest, name: string | number, mapping: unknown): string | undefined =>
  Object.keys(mapping ?? {}).find((key) => canonicalParamName(manifest, key) === name)

function nthIndex(text: string, word: string, count: number, from = 0): number {
  let index = text.indexOf(word, from)
  for (let left = count; left > 0 && index >= 0; left -= 1) index = text.indexOf(word, index + word.length)
  return index
}

function positionAt(text: string, offset: number): Position {
  const lines = text.slice(0, offset).split(/\r\n|\n|\r/)
  return { line: lines.length, column: (lines.at(-1)?.length ?? 0) + 1 }
}
