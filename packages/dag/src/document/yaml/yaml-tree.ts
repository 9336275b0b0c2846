import type { JsonObject, JsonValue } from '@celeriac/core'
import { SCALAR_STYLE, type ScalarEvent } from 'js-yaml'
import type { DocumentPath } from '../problems/document-path.ts'

/** A YAML node with its place in the source. Collections that are aliased are shared between their places. */
export type YamlNode = YamlScalar | YamlSequence | YamlMapping

interface NodeFacts {
  /** Offset that problems point at: the first character, or the key if the node is empty. */
  readonly at: number
  /** Of the value itself: its quote, bracket or first character. Where an empty one would begin. */
  readonly start: number
  /** After its last character. */
  readonly end: number
  /** Where its anchor or tag begins; `start` without. */
  readonly outer: number
  /** It repeats another node (`*name`): its parts stand elsewhere. */
  readonly isAlias: boolean
  readonly value: JsonValue
  /** Characters of the node once all aliases are written out. */
  readonly weight: number
  /** Levels of nodes below this one, itself included, aliases followed. */
  readonly height: number
}

export type ScalarForm = 'plain' | 'single' | 'double' | 'literal' | 'folded' | 'empty'

export const scalarForms: Readonly<Record<number, ScalarForm>> = {
  [SCALAR_STYLE.PLAIN]: 'plain',
  [SCALAR_STYLE.SINGLE_QUOTED]: 'single',
  [SCALAR_STYLE.DOUBLE_QUOTED]: 'double',
  [SCALAR_STYLE.LITERAL_BLOCK]: 'literal',
  [SCALAR_STYLE.FOLDED_BLOCK]: 'folded',
}

export interface YamlScalar extends NodeFacts {
  readonly kind: 'scalar'
  readonly value: string | number | boolean | null
  readonly form: ScalarForm
  /** The `ValueForm` of a float or a long integer. */
  readonly numberForm?: string | undefined
  /** A number as it is written. For a long integer, its decimal digits. */
  readonly numberText?: string | undefined
}

export interface YamlSequence extends NodeFacts {
  readonly kind: 'sequence'
  readonly value: readonly JsonValue[]
  readonly isFlow: boolean
  readonly items: readonly YamlNode[]
}

export interface YamlEntry {
  readonly name: string
  readonly keyAt: number
  readonly keyStart: number
  readonly keyEnd: number
  /** After the colon; the end of the key where there is none. */
  readonly colonEnd: number
  readonly node: YamlNode
}

export interface YamlMapping extends NodeFacts {
  readonly kind: 'mapping'
  readonly value: JsonObject
  readonly isFlow: boolean
  /** All entries, including those that `<<` brings in. */
  readonly entries: ReadonlyMap<string, YamlEntry>
  /** What is written here, by name, in the order of the text. */
  readonly written: ReadonlyMap<string, YamlEntry>
  /** The `<<` entries themselves. */
  readonly merges: readonly YamlEntry[]
}

export interface Span {
  readonly start: number
  readonly end: number
}

/**
 * Finds the punctuation that the parser's events leave out. Only an editor needs it. Without it, `start`, `end` and
 * `colonEnd` cover the values alone, and the server is spared a second scan of the text.
 */
export interface Punctuation {
  colonEnd(keyEnd: number): number
  /** After the closing bracket of a flow collection. */
  bracketEnd(lastValueEnd: number): number
  /** From the `|` or `>` to the end of the text. */
  blockScalar(event: ScalarEvent): Span
}

export const noPunctuation: Punctuation = {
  colonEnd: (keyEnd) => keyEnd,
  bracketEnd: (lastValueEnd) => lastValueEnd,
  blockScalar: ({ valueStart, valueEnd }) => ({ start: valueStart, end: valueEnd }),
}

/** Offset of the node at `path`, or of its key; of the nearest ancestor that exists when the path leads nowhere. */
export function offsetOf(root: YamlNode, path: DocumentPath, part: 'key' | 'value'): number {
  let node = root
  let keyAt = root.at
  for (const step of path) {
    if (typeof step === 'number') {
      const item = node.kind === 'sequence' ? node.items[step] : undefined
      if (item === undefined) return keyAt
      keyAt = item.at
      node = item
    } else {
      const entry = node.kind === 'mapping' ? node.entries.get(step) : undefined
      // Something missing is reported at the key of what it is missing from.
      if (entry === undefined) return keyAt
      keyAt = entry.keyAt
      node = entry.node
    }
  }
  return part === 'key' ? keyAt : node.at
}

/** The value of a key. Null counts as absent. */
export function present(mapping: YamlMapping, key: string): YamlNode | undefined {
  const node = mapping.entries.get(key)?.node
  return node?.value === null ? undefined : node
}
