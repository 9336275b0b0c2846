import type { JsonObject } from '@celeriac/core'
import {
  composeYaml,
  defaultDagLimits,
  dumpDagDocument,
  type Problem,
  ProblemList,
  readYaml,
  type YamlNode,
} from '@celeriac/dag'
import { type Event, EVENT_ID, parseEvents } from 'js-yaml'
import { isEqual, isObject, printJson } from './json.ts'
import { isFullyKnown } from './known-data.ts'
import { applyEdits, type TextEdit } from './text-edits.ts'
import { decodeTree } from './yaml/decode-tree.ts'
import { editsFor } from './yaml/edits.ts'
import { printEntries, writingOf } from './yaml/print.ts'
import { punctuationOf } from './yaml/source.ts'

/** A text that is YAML, and what it says. */
export interface TextDocument {
  readonly text: string
  readonly data: JsonObject
  /** Null: the text holds comments at most. */
  readonly root: YamlNode | null
  readonly brokenAliases: number
}

export type TextReading =
  | { readonly ok: true; readonly document: TextDocument }
  /** No canvas can show it. The fault has its line and, often, what to write instead. */
  | { readonly ok: false; readonly fault: Problem }

/** Reads a text as data with its places. The rules are those of the server. */
export function readText(text: string): TextReading {
  let events: Event[]
  try {
    events = parseEvents(text, { maxDepth: defaultDagLimits.depth })
  } catch {
    return { ok: false, fault: faultOf(text) ?? unreadable }
  }
  const isUnusual =
    text.length * 3 > defaultDagLimits.bytes ||
    events.length > defaultDagLimits.nodes ||
    events.some((event, at) => event.type === EVENT_ID.ALIAS || (event.type === EVENT_ID.DOCUMENT && at > 0))
  const fault = isUnusual ? faultOf(text) : null
  if (fault !== null) return { ok: false, fault }
  // Other problems are passed over, so that a canvas can show the rest.
  const codes: string[] = []
  const problems = {
    add: ({ code }: Pick<Problem, 'code'>) => void codes.push(code),
    spoil: () => undefined,
    nearest: () => undefined,
    isFull: false,
  }
  const composed = composeYaml(text, events, defaultDagLimits, problems, punctuationOf(text))
  const root = composed && decodeTree(composed)
  if (codes.some((code) => fatal.has(code))) return { ok: false, fault: unreadable }
  const brokenAliases = codes.filter((code) => code === 'unknown_alias' || code === 'recursive_alias').length
  const data = root?.value ?? {}
  if (!isObject(data)) return { ok: false, fault: noMapping }
  return { ok: true, document: { text, data, root: root?.value === null ? null : root, brokenAliases } }
}

/** The data of a stored version. Its `document` is plain JSON, so only its source can be compared with the editor's data. */
export function readStored({
  source,
  document,
}: {
  readonly source: string
  readonly document: object
}): JsonObject {
  const read = isFullyKnown(source, document as JsonObject) ? null : readText(source)
  return read?.ok === true ? read.document.data : (document as JsonObject)
}

const here = { severity: 'error', line: 1, column: 1, path: '' } as const
const unreadable: Problem = { ...here, code: 'yaml_syntax', message: 'this is not YAML' }
const noMapping: Problem = { ...here, code: 'wrong_type', message: 'the document must be a mapping' }

/** Codes that leave nothing to show. Others are problems of a part, and the rest can be edited. */
const fatal: ReadonlySet<string> = new Set([
  'document_too_large',
  'yaml_syntax',
  'multiple_documents',
  'too_many_nodes',
  'too_deep',
  'too_many_aliases',
  'aliases_too_large',
  'too_many_operators',
  'too_many_edges',
])

/** The server's reader says what is wrong with a text better than the parser alone. */
function faultOf(text: string): Problem | null {
  const source = text.startsWith('\uFEFF') ? text.slice(1) : text
  const problems = new ProblemList(source, 10)
  if (readYaml(source, defaultDagLimits, problems) !== null) return null
  return problems.toProblems().find(({ code }) => fatal.has(code)) ?? null
}

export interface TextChange {
  readonly document: TextDocument
  readonly edits: readonly TextEdit[]
  /** The whole text had to be written anew: comments are gone, and the user should know. */
  readonly isRewritten: boolean
}

/** Passes over the text: a changed anchor makes its aliases say something else, which the next pass puts right. */
const mostPasses = 4

/**
 * Makes the text say `wanted` by the smallest edits. What they leave is read again; only a text that says exactly what is
 * wanted goes out.
 */
export function changeText(document: TextDocument, wanted: JsonObject): TextChange {
  let current = document
  const edits: TextEdit[] = []
  for (let pass = 0; pass < mostPasses; pass += 1) {
    if (isEqual(current.data, wanted) && current.brokenAliases <= document.brokenAliases)
      return { document: current, edits, isRewritten: false }
    const next =
      current.root === null ? firstText(current.text, wanted) : editsFor(current.text, current.root, wanted)
    if (next === null || next.length === 0) break
    const read = readText(applyEdits(current.text, next))
    if (!read.ok) break
    edits.push(...next)
    current = read.document
  }
  if (isEqual(current.data, wanted) && current.brokenAliases <= document.brokenAliases)
    return { document: current, edits, isRewritten: false }
  return rewritten(document, wanted)
}

/** Below the comments of a text that has nothing else. */
function firstText(text: string, wanted: JsonObject): readonly TextEdit[] {
  const writing = writingOf(text, null)
  const lines = printEntries(wanted, null, writing).map((line) => line + writing.lineBreak)
  const isOpenLine = text !== '' && !/[\r\n\uFEFF]$/.test(text)
  return [{ at: text.length, removed: '', inserted: (isOpenLine ? writing.lineBreak : '') + lines.join('') }]
}

function rewritten({ text }: TextDocument, wanted: JsonObject): TextChange {
  const isJson = /^\uFEFF?\s*\{/.test(text)
  const written = isJson ? `${printJson(wanted)}\n` : dumpDagDocument(wanted)
  const inserted = written.replaceAll('\n', writingOf(text, null).lineBreak)
  const read = readText(inserted)
  if (!read.ok) throw new TypeError(`a document cannot be written: ${read.fault.message}`)
  return { document: read.document, edits: [{ at: 0, removed: text, inserted }], isRewritten: true }
}
