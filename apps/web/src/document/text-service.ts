import { encodeExact, type Exact, type JsonObject } from '@celeriac/core'
import type { AlgorithmManifest, Problem } from '@celeriac/dag'
import { applyChanges, changesBetween, type DataChange } from './changes.ts'
import { type CompiledSchemas, checkText } from './problems.ts'
import { applyEdits, type TextEdit } from './text-edits.ts'
import { changeText, readText, type TextDocument } from './text-document.ts'

export type Opened =
  | { readonly ok: true; readonly data: Exact<JsonObject> }
  | { readonly ok: false; readonly fault: Problem }

export interface Written {
  readonly edits: readonly TextEdit[]
  /** The whole text was written anew, comments are gone. */
  readonly isRewritten: boolean
}

export type Retyped =
  /** What the text says now, compared with the last text that was YAML. */
  | { readonly ok: true; readonly changes: readonly DataChange[] }
  | { readonly ok: false; readonly fault: Problem }

/** What takes time in a large document: it runs in a worker. */
export interface TextCalls {
  readonly open: (text: string) => Promise<Opened>
  readonly write: (changes: readonly DataChange[]) => Promise<Written>
  readonly retype: (edits: readonly TextEdit[]) => Promise<Retyped>
  /** The algorithms of the installation, which `check` needs. */
  readonly learn: (manifests: readonly AlgorithmManifest[]) => Promise<void>
  /** Problems that need no server, in the text as it is when the call comes to its turn. */
  readonly check: () => Promise<readonly Problem[]>
}

const empty: TextDocument = { text: '', data: {}, root: null, brokenAliases: 0 }

/** Keeps the text of one document, with its places, from call to call. */
export class TextService {
  #document = empty
  /** What was typed; other than the document's text while that is no YAML. */
  #text = ''
  #manifests: readonly AlgorithmManifest[] = []
  #schemas: CompiledSchemas = new Map()

  open(text: string): Opened {
    const reading = readText(text)
    this.#text = text
    this.#document = reading.ok ? reading.document : empty
    return reading.ok ? { ok: true, data: encodeExact(reading.document.data) } : reading
  }

  write(changes: readonly DataChange[]): Written {
    const wanted = applyChanges(this.#document.data, changes)
    const { document, edits, isRewritten } = changeText(this.#document, wanted)
    this.#document = document
    this.#text = document.text
    return { edits, isRewritten }
  }

  retype(edits: readonly TextEdit[]): Retyped {
    this.#text = applyEdits(this.#text, edits)
    const reading = readText(this.#text)
    if (!reading.ok) return reading
    const changes = changesBetween(this.#document.data, reading.document.data)
    this.#document = reading.document
    return { ok: true, changes }
  }

  learn(manifests: readonly AlgorithmManifest[]): void {
    this.#manifests = manifests
  }

  setSchemas(schemas: CompiledSchemas): void {
    this.#schemas = schemas
  }

  check(): readonly Problem[] {
    return checkText(this.#text, this.#manifests, this.#schemas)
  }
}
