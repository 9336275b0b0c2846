import type { JsonValue } from '@celeriac/core'
import {
  type AliasEvent,
  COLLECTION_STYLE,
  type Event,
  EVENT_ID,
  getScalarValue,
  type MappingEvent,
  type ScalarEvent,
  type SequenceEvent,
} from 'js-yaml'
import type { DagLimits } from '../limits.ts'
import type { ProblemList, ProblemReport } from '../problems/problem-list.ts'
import { checkLongInteger, scalarOffset, scalarValue, unstorable, unsupportedTagOf } from './scalars.ts'
import { keepSentTexts } from './sent-texts.ts'
import {
  noPunctuation,
  scalarForms,
  type Punctuation,
  type Span,
  type YamlEntry,
  type YamlNode,
} from './yaml-tree.ts'

/**
 * Builds the tree of a document from js-yaml's events. Compared with js-yaml's own constructor it keeps the place of
 * every node, goes on after a problem, and holds only what JSON can hold.
 *
 * Aliases share the node that they repeat, so a small text can stand for a huge document. Each node carries the size
 * and height that it has when written out; both are checked at each alias, before anything walks the tree.
 *
 * Nodes are written out field by field: a large document has 100,000 of them, and spreading costs several times as much.
 */

interface Key extends Span {
  /** Null when the pair is left out because of its key. */
  readonly name: string | null
  readonly at: number
}

/** A collection that is being read. */
interface Frame {
  readonly event: SequenceEvent | MappingEvent
  /** True for a collection in the place of a key: read, reported, and left out. */
  readonly isKey: boolean
  readonly parts: SequenceParts | MappingParts
  /** Set between a key and its value. */
  key: Key | null
  end: number
  weight: number
  height: number
}

interface SequenceParts {
  readonly kind: 'sequence'
  readonly items: YamlNode[]
  readonly value: JsonValue[]
}

interface MappingParts {
  readonly kind: 'mapping'
  readonly entries: Map<string, YamlEntry>
  readonly value: Record<string, JsonValue>
  /** The same map as `entries` until a `<<` is read. A written key replaces a merged one, wherever it stands. */
  written: Map<string, YamlEntry>
  merges: YamlEntry[] | null
}

type ProblemSink = Pick<ProblemList, 'add' | 'spoil' | 'nearest' | 'isFull'>

const noMerges: readonly YamlEntry[] = []

/** Reads one document; null when a problem leaves nothing to go on with. */
export function composeYaml(
  source: string,
  events: readonly Event[],
  limits: DagLimits,
  problems: ProblemSink,
  punctuation: Punctuation = noPunctuation,
): YamlNode | null {
  const root = new Composer(source, limits, problems, punctuation).compose(events)
  return root && keepSentTexts(root)
}

class Composer {
  readonly #source: string
  readonly #limits: DagLimits
  readonly #problems: ProblemSink
  readonly #punctuation: Punctuation
  readonly #frames: Frame[] = []
  readonly #anchors = new Map<string, YamlNode>()
  readonly #openAnchors = new Set<string>()
  readonly #names = new Map<string, string>()
  /** The last of the frames. */
  #frame: Frame | undefined
  #root: YamlNode | null = null
  #aliases = 0
  #isHopeless = false

  constructor(source: string, limits: DagLimits, problems: ProblemSink, punctuation: Punctuation) {
    this.#source = source
    this.#limits = limits
    this.#problems = problems
    this.#punctuation = punctuation
  }

  compose(events: readonly Event[]): YamlNode | null {
    for (const event of events) {
      switch (event.type) {
        case EVENT_ID.SCALAR:
          this.#scalar(event)
          break
        case EVENT_ID.SEQUENCE:
        case EVENT_ID.MAPPING:
          this.#open(event)
          break
        case EVENT_ID.ALIAS:
          this.#alias(event)
          break
        case EVENT_ID.POP:
          this.#close()
          break
        case EVENT_ID.DOCUMENT:
          break
      }
      if (this.#isHopeless || this.#problems.isFull) return null
    }
    return this.#root
  }

  #scalar(event: ScalarEvent): void {
    const at = scalarOffset(this.#source, event) ?? this.#fallbackOffset()
    const form = event.valueStart < 0 ? 'empty' : (scalarForms[event.style] ?? 'plain')
    let { valueStart: start, valueEnd: end } = event
    if (form === 'empty') start = end = Math.max(event.anchorEnd, event.tagEnd, this.#emptyPlace())
    else if (form === 'single' || form === 'double') {
      start -= 1
      end += 1
    } else if (form !== 'plain') ({ start, end } = this.#punctuation.blockScalar(event))
    if (this.#awaitsKey()) {
      this.#startPair(this.#intern(getScalarValue(this.#source, event)), at, start, end)
      return
    }
    const read = scalarValue(this.#source, event)
    const { numberForm } = read
    const problem =
      numberForm === 'integer' ? checkLongInteger(String(read.value), this.#path()) : read.problem
    const value = problem === null ? read.value : null
    if (problem !== null) this.#addUnreadable({ ...problem, path: this.#path(), offset: at })
    const weight = typeof value === 'string' ? value.length + 1 : 4
    const outer = outerStart(event, start)
    const digits = numberForm === 'integer' ? String(read.value) : undefined
    const numberText = typeof value === 'number' ? getScalarValue(this.#source, event) : digits
    // oxfmt-ignore
    this.#add(
      { kind: 'scalar', at, start, end, outer, isAlias: false, value, weight, height: 1, form, numberForm, numberText },
      this.#anchorOf(event),
    )
  }

  /** Most keys repeat. One string for each name is hashed once, and leaves the collector less to copy. */
  #intern(name: string): string {
    const known = this.#names.get(name)
    if (known === undefined) this.#names.set(name, name)
    return known ?? name
  }

  /** Where a value would stand that is not there. */
  #emptyPlace(): number {
    const frame = this.#frame
    if (frame === undefined) return 0
    return frame.key === null ? frame.end : this.#punctuation.colonEnd(frame.key.end)
  }

  #open(event: SequenceEvent | MappingEvent): void {
    const { start } = event
    const unsupported = unsupportedTagOf(this.#source, event)
    if (unsupported !== null) {
      this.#addUnreadable({ ...unsupported, path: this.#path(), offset: event.tagStart })
    }
    const isKey = this.#awaitsKey()
    if (isKey) this.#startPair(null, start, start, start)
    const anchor = this.#anchorOf(event)
    if (anchor !== null) this.#openAnchors.add(anchor)
    const entries = event.type === EVENT_ID.MAPPING ? new Map<string, YamlEntry>() : null
    const parts: Frame['parts'] =
      entries === null
        ? { kind: 'sequence', items: [], value: [] }
        : { kind: 'mapping', entries, written: entries, merges: null, value: {} }
    this.#frame = { event, isKey, parts, key: null, end: start + 1, weight: 2, height: 0 }
    this.#frames.push(this.#frame)
  }

  #close(): void {
    const frame = this.#frames.pop()
    if (frame === undefined) return // the end of the document
    this.#frame = this.#frames.at(-1)
    const { event, parts, weight } = frame
    const at = event.start
    const isFlow = event.style === COLLECTION_STYLE.FLOW
    const end = isFlow ? this.#punctuation.bracketEnd(frame.end) : frame.end
    const outer = outerStart(event, at)
    const height = frame.height + 1
    const anchor = this.#anchorOf(event)
    if (anchor !== null) this.#openAnchors.delete(anchor)
    if (frame.isKey && this.#frame !== undefined) this.#frame.key = { name: null, at, start: at, end }
    else if (parts.kind === 'sequence') {
      const { kind, value, items } = parts
      this.#add(
        { kind, at, start: at, end, outer, isAlias: false, value, weight, height, isFlow, items },
        anchor,
      )
    } else {
      const { kind, value, entries, written } = parts
      const merges = parts.merges ?? noMerges
      // oxfmt-ignore
      this.#add(
        { kind, at, start: at, end, outer, isAlias: false, value, weight, height, isFlow, entries, written, merges },
        anchor,
      )
    }
  }

  #alias(event: AliasEvent): void {
    const at = event.anchorStart - 1
    const place = { at, start: at, end: event.anchorEnd, outer: at, isAlias: true }
    const name = this.#source.slice(event.anchorStart, event.anchorEnd)
    this.#aliases += 1
    if (this.#aliases > this.#limits.aliases) {
      this.#giveUp(
        'too_many_aliases',
        `there are more than ${this.#limits.aliases} aliases; write the values out`,
        at,
      )
      return
    }
    const target = this.#openAnchors.has(name) ? undefined : this.#anchors.get(name)
    if (target === undefined) this.#unknownAlias(name, at)
    if (this.#awaitsKey())
      this.#startPair(target?.kind === 'scalar' ? String(target.value) : null, at, at, place.end)
    else if (target === undefined)
      this.#add({ kind: 'scalar', ...place, value: null, weight: 4, height: 1, form: 'plain' }, null)
    else if (this.#frames.length + target.height > this.#limits.depth)
      this.#giveUp('too_deep', `alias *${name} nests deeper than ${this.#limits.depth} levels`, at)
    else this.#add({ ...target, ...place }, null)
  }

  #unknownAlias(name: string, at: number): void {
    const isRecursive = this.#openAnchors.has(name)
    const suggestion = isRecursive ? undefined : this.#problems.nearest(name, [...this.#anchors.keys()])
    this.#addUnreadable({
      code: isRecursive ? 'recursive_alias' : 'unknown_alias',
      message: isRecursive
        ? `alias *${name} is inside the node that it refers to`
        : `there is no anchor &${name} before this alias`,
      path: this.#path(),
      offset: at,
      suggestion: suggestion === undefined ? undefined : `*${suggestion}`,
    })
  }

  #awaitsKey(): boolean {
    return this.#frame?.parts.kind === 'mapping' && this.#frame.key === null
  }

  #startPair(name: string | null, at: number, start: number, end: number): void {
    const frame = this.#frame
    if (frame?.parts.kind !== 'mapping') return
    const problem = checkKey(name, frame.parts)
    if (problem !== null)
      this.#problems.add({ ...problem, path: this.#path().concat(name ?? []), offset: at })
    frame.key = { name: problem === null ? name : null, at, start, end }
    frame.weight += (name?.length ?? 0) + 1
  }

  /** Puts a complete node into the collection that is being read. */
  #add(node: YamlNode, anchor: string | null): void {
    if (anchor !== null) this.#anchors.set(anchor, node)
    const frame = this.#frame
    if (frame === undefined) {
      this.#root ??= node
      return
    }
    frame.weight += node.weight
    frame.height = Math.max(frame.height, node.height)
    if (frame.weight > this.#limits.expandedCharacters) {
      const limit = this.#limits.expandedCharacters
      this.#giveUp(
        'aliases_too_large',
        `when expanded, the aliases take more than ${limit} characters`,
        node.at,
      )
      return
    }
    const { key, parts } = frame
    if (parts.kind === 'sequence') {
      frame.end = node.end
      parts.items.push(node)
      parts.value.push(node.value)
      return
    }
    frame.key = null
    if (key === null) return
    const colonEnd = this.#punctuation.colonEnd(key.end)
    frame.end = Math.max(colonEnd, node.end)
    const { name } = key
    if (name === null) return
    const entry = { name, keyAt: key.at, keyStart: key.start, keyEnd: key.end, colonEnd, node }
    if (name === '<<') {
      this.#merge(parts, entry)
      return
    }
    parts.entries.set(name, entry)
    if (parts.merges !== null) parts.written.set(name, entry)
    parts.value[name] = node.value
  }

  /** `<<: *defaults`, or a list of such: their keys, as far as none of the name is there. Earlier ones come first. */
  #merge(parts: MappingParts, merge: YamlEntry): void {
    if (parts.merges === null) {
      parts.merges = []
      parts.written = new Map(parts.entries)
    }
    parts.merges.push(merge)
    const { node } = merge
    for (const source of node.kind === 'sequence' ? node.items : [node]) {
      if (source.kind !== 'mapping') {
        const message = '<< merges the keys of a mapping, or of a list of mappings: << : *defaults'
        this.#problems.add({ code: 'invalid_value', message, path: this.#path(), offset: source.at })
        continue
      }
      for (const [name, entry] of source.entries) {
        if (parts.entries.has(name)) continue
        parts.entries.set(name, entry)
        parts.value[name] = entry.node.value
      }
    }
  }

  /** A problem with a value that goes on as null. */
  #addUnreadable(report: ProblemReport): void {
    this.#problems.add(report)
    this.#problems.spoil(report.path)
  }

  #anchorOf(event: { readonly anchorStart: number; readonly anchorEnd: number }): string | null {
    return event.anchorStart < 0 ? null : this.#source.slice(event.anchorStart, event.anchorEnd)
  }

  /** Empty nodes have no place of their own: they are where their key is. */
  #fallbackOffset(): number {
    return this.#frame?.key?.at ?? this.#frame?.event.start ?? 0
  }

  #path(): (string | number)[] {
    return this.#frames.flatMap(({ parts, key }): (string | number)[] => {
      if (parts.kind === 'sequence') return [parts.items.length]
      return key?.name == null ? [] : [key.name]
    })
  }

  #giveUp(
    code: 'too_many_aliases' | 'too_deep' | 'aliases_too_large',
    message: string,
    offset: number,
  ): void {
    this.#problems.add({ code, message, path: this.#path(), offset })
    this.#isHopeless = true
  }
}

function checkKey(
  name: string | null,
  { written }: MappingParts,
): Pick<ProblemReport, 'code' | 'message'> | null {
  if (name === null) return { code: 'invalid_key', message: 'a key must be a plain name' }
  if (written.has(name))
    return {
      code: 'duplicate_key',
      message: `the key ${JSON.stringify(name.slice(0, 80))} appears twice; keep one`,
    }
  if (name === '__proto__') return { code: 'invalid_key', message: 'the key __proto__ is reserved' }
  if (!unstorable.test(name)) return null
  return {
    code: 'invalid_character',
    message: 'a key contains a NUL or an unpaired surrogate; remove the character',
  }
}

/** Where the anchor or the tag of a node begins, if it has one. */
const outerStart = (
  { anchorStart, tagStart }: ScalarEvent | SequenceEvent | MappingEvent,
  start: number,
): number => Math.min(start, anchorStart > 0 ? anchorStart - 1 : start, tagStart >= 0 ? tagStart : start)
