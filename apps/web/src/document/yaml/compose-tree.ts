import type { JsonValue } from '@celeriac/core'
import { scalarValue } from '@celeriac/dag'
import {
  type AliasEvent,
  CHOMPING_MODE,
  COLLECTION_STYLE,
  type Event,
  EVENT_ID,
  getScalarValue,
  type MappingEvent,
  SCALAR_STYLE,
  type ScalarEvent,
  type SequenceEvent,
} from 'js-yaml'
import { closingBracket, lineStart, nextMeaning } from './source.ts'
import type { ScalarForm, YamlEntry, YamlNode, YamlTree } from './tree.ts'

interface Key {
  /** Null: a key that JSON cannot hold, or that is there already; its pair is left out. */
  readonly name: string | null
  readonly start: number
  readonly end: number
}

interface ListParts {
  readonly kind: 'list'
  readonly items: YamlNode[]
}

interface MappingParts {
  readonly kind: 'mapping'
  readonly entries: Map<string, YamlEntry>
  readonly merges: YamlEntry[]
  readonly value: Record<string, JsonValue>
}

interface Frame {
  readonly isFlow: boolean
  readonly start: number
  readonly outer: number
  readonly anchor: string | null
  /** A collection in the place of a key. */
  readonly isKey: boolean
  readonly parts: ListParts | MappingParts
  key: Key | null
  end: number
}

const forms: Readonly<Record<number, ScalarForm>> = {
  [SCALAR_STYLE.PLAIN]: 'plain',
  [SCALAR_STYLE.SINGLE_QUOTED]: 'single',
  [SCALAR_STYLE.DOUBLE_QUOTED]: 'double',
  [SCALAR_STYLE.LITERAL_BLOCK]: 'literal',
  [SCALAR_STYLE.FOLDED_BLOCK]: 'folded',
}

/**
 * Builds the tree of a text from js-yaml's events. Values are those that the server reads; what it complains about is
 * passed over here, so that a canvas can show the rest.
 *
 * Nodes are written out field by field: a large document has 100,000 of them, and spreading costs several times as much.
 */
export function composeTree(text: string, events: readonly Event[]): YamlTree {
  const composer = new Composer(text)
  for (const event of events) composer.take(event)
  return composer
}

class Composer implements YamlTree {
  root: YamlNode | null = null
  brokenAliases = 0
  readonly #text: string
  readonly #frames: Frame[] = []
  readonly #anchors = new Map<string, YamlNode>()

  constructor(text: string) {
    this.#text = text
  }

  take(event: Event): void {
    if (event.type === EVENT_ID.SCALAR) this.#scalar(event)
    else if (event.type === EVENT_ID.ALIAS) this.#alias(event)
    else if (event.type === EVENT_ID.POP) this.#close()
    else if (event.type !== EVENT_ID.DOCUMENT) this.#open(event)
  }

  #scalar(event: ScalarEvent): void {
    const frame = this.#frames.at(-1)
    const form = event.valueStart < 0 ? 'empty' : (forms[event.style] ?? 'plain')
    let { valueStart: start, valueEnd: end } = event
    if (form === 'empty') {
      start = Math.max(event.anchorEnd, event.tagEnd, this.#emptyPlace())
      end = start
    } else if (form === 'single' || form === 'double') {
      start -= 1
      end += 1
    } else if (form !== 'plain') {
      start = this.#headerOf(start)
      end = this.#bodyEnd(event)
    }
    if (frame !== undefined && awaitsKey(frame)) {
      startPair(frame, getScalarValue(this.#text, event), start, end)
      return
    }
    const { value } = scalarValue(this.#text, event)
    const outer = outerStart(event, start)
    this.#add({ kind: 'scalar', value, start, end, outer, isAlias: false, form }, this.#anchorOf(event))
  }

  /** Where a value would stand that is not there. */
  #emptyPlace(): number {
    const frame = this.#frames.at(-1)
    if (frame === undefined) return 0
    return frame.key === null ? frame.end : this.#colonEnd(frame.key)
  }

  #colonEnd({ end }: Key): number {
    const at = nextMeaning(this.#text, end)
    return this.#text[at] === ':' ? at + 1 : end
  }

  /** The `|` or `>` of a block scalar, from the first character of its text. */
  #headerOf(bodyStart: number): number {
    const isWhole = bodyStart > 0 && /[\r\n]/.test(this.#text[bodyStart - 1] ?? '')
    const end = isWhole
      ? bodyStart - (this.#text.slice(bodyStart - 2, bodyStart) === '\r\n' ? 2 : 1)
      : bodyStart
    const line = lineStart(this.#text, end)
    const header = /[|>][-+\d]{0,2}[ \t]*(?:[ \t]#.*)?$/.exec(this.#text.slice(line, end))
    return header === null ? end : line + header.index
  }

  /** Blank lines after the text belong to it only where they are kept. */
  #bodyEnd({ valueStart, valueEnd, chomping }: ScalarEvent): number {
    const body = this.#text.slice(valueStart, valueEnd)
    const kept = chomping === CHOMPING_MODE.KEEP ? body.replace(/\r?\n$/, '') : body.trimEnd()
    if (kept !== '') return valueStart + kept.length
    const line = lineStart(this.#text, valueStart)
    return line === valueStart && valueStart > 0
      ? valueStart - (this.#text[valueStart - 2] === '\r' ? 2 : 1)
      : valueStart
  }

  #open(event: SequenceEvent | MappingEvent): void {
    const frame = this.#frames.at(-1)
    this.#frames.push({
      isFlow: event.style === COLLECTION_STYLE.FLOW,
      start: event.start,
      outer: outerStart(event, event.start),
      anchor: this.#anchorOf(event),
      isKey: frame !== undefined && awaitsKey(frame),
      parts:
        event.type === EVENT_ID.MAPPING
          ? { kind: 'mapping', entries: new Map(), merges: [], value: {} }
          : { kind: 'list', items: [] },
      key: null,
      end: event.start + 1,
    })
  }

  #close(): void {
    const frame = this.#frames.pop()
    if (frame === undefined) return // the end of the document
    const { isFlow, start, outer, anchor, parts } = frame
    const end = isFlow ? closingBracket(this.#text, frame.end) + 1 : frame.end
    const parent = this.#frames.at(-1)
    if (frame.isKey && parent !== undefined) startPair(parent, null, start, end)
    else if (parts.kind === 'mapping') {
      const { kind, value, entries, merges } = parts
      this.#add({ kind, value, start, end, outer, isAlias: false, isFlow, entries, merges }, anchor)
    } else {
      const { kind, items } = parts
      const value = items.map((item) => item.value)
      this.#add({ kind, value, start, end, outer, isAlias: false, isFlow, items }, anchor)
    }
  }

  #alias({ anchorStart, anchorEnd }: AliasEvent): void {
    const place = { start: anchorStart - 1, end: anchorEnd, outer: anchorStart - 1, isAlias: true }
    const target = this.#anchors.get(this.#text.slice(anchorStart, anchorEnd))
    if (target === undefined) this.brokenAliases += 1
    const frame = this.#frames.at(-1)
    if (frame !== undefined && awaitsKey(frame))
      startPair(frame, target?.kind === 'scalar' ? String(target.value) : null, place.start, place.end)
    else this.#add({ ...(target ?? { kind: 'scalar', value: null, form: 'plain' }), ...place }, null)
  }

  #add(node: YamlNode, anchor: string | null): void {
    if (anchor !== null) this.#anchors.set(anchor, node)
    const frame = this.#frames.at(-1)
    if (frame === undefined) {
      this.root ??= node
      return
    }
    const { key, parts } = frame
    if (parts.kind === 'list') {
      frame.end = node.end
      parts.items.push(node)
      return
    }
    frame.key = null
    if (key === null) return
    const colonEnd = this.#colonEnd(key)
    frame.end = Math.max(colonEnd, node.end)
    if (key.name === null) return
    const entry = { name: key.name, keyStart: key.start, keyEnd: key.end, colonEnd, node }
    if (key.name === '<<') {
      parts.merges.push(entry)
      merge(parts.value, node)
      return
    }
    parts.entries.set(key.name, entry)
    parts.value[key.name] = node.value
  }

  #anchorOf(event: { readonly anchorStart: number; readonly anchorEnd: number }): string | null {
    return event.anchorStart < 0 ? null : this.#text.slice(event.anchorStart, event.anchorEnd)
  }
}

const awaitsKey = ({ parts, key }: Frame): boolean => parts.kind === 'mapping' && key === null

function startPair(frame: Frame, name: string | null, start: number, end: number): void {
  const { parts } = frame
  const isUsable =
    name !== null && name !== '__proto__' && parts.kind === 'mapping' && !parts.entries.has(name)
  frame.key = { name: isUsable ? name : null, start, end }
}

/** Where the anchor or the tag of a node begins, if it has one. */
const outerStart = (
  { anchorStart, tagStart }: ScalarEvent | SequenceEvent | MappingEvent,
  start: number,
): number => Math.min(start, anchorStart > 0 ? anchorStart - 1 : start, tagStart >= 0 ? tagStart : start)

/** Brings in the keys of mappings, as far as none of the name is there. */
function merge(values: Record<string, JsonValue>, node: YamlNode): void {
  for (const source of node.kind === 'list' ? node.items : [node]) {
    if (source.kind !== 'mapping') continue
    for (const [name, value] of Object.entries(source.value))
      if (!Object.hasOwn(values, name)) values[name] = value
  }
}
