import { referenceName, type Reference } from '@celeriac/core'
import { show } from '../../values/show-value.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import { leadingId } from './references.ts'

/** One place where an operator reads a value of another. */
export interface ValueRead {
  readonly from: string
  readonly to: string
  readonly key: string
  readonly path: DocumentPath
}

/** The operator that a text belongs to. */
export interface Reader {
  readonly id: string
  /** Why the text cannot refer to `item`; null if it can. */
  readonly itemFault: string | null
}

/** The values that exist only while a run is under way: those of operators, and the item of a `for_each`. */
export class LateScope {
  readonly reads: ValueRead[] = []
  readonly #ordinals: ReadonlyMap<string, number>
  readonly #ids: ReadonlySet<string>
  readonly #problems: ProblemList

  constructor(listed: Iterable<string>, problems: ProblemList) {
    this.#ids = new Set(listed)
    this.#ordinals = new Map([...this.#ids].map((id, ordinal) => [id, ordinal]))
    this.#problems = problems
  }

  /** Notes a reference at `path`, and returns it as the plan keeps it. Returns null after reporting a problem. */
  use(reference: Reference, reader: Reader, path: DocumentPath): Reference | null {
    const { scope, name } = reference
    const refuse = (fault: string): null => {
      this.#problems.add({ code: 'invalid_value', message: `${referenceName(reference)} ${fault}`, path })
      return null
    }
    if (scope === 'item') return reader.itemFault === null ? reference : refuse(reader.itemFault)
    const id = leadingId(name, this.#ids)
    const key = id === null ? '' : name.slice(id.length + 1)
    if (id !== null && key !== '') {
      if (id === reader.id) return refuse('is a value of this operator itself; name one that runs before it')
      this.reads.push({ from: id, to: reader.id, key, path })
      return { ...reference, from: this.#ordinals.get(id) ?? -1, key }
    }
    if (id !== null || this.#ids.has(name))
      return refuse(`names no value; write \${{ operators.${id ?? name}.NAME }}`)
    const written = name.includes('.') ? name.slice(0, name.lastIndexOf('.')) : name
    const suggestion = this.#problems.nearest(written, this.#ids)
    const hint = suggestion === undefined ? 'write ${{ operators.ID.NAME }}' : `did you mean ${suggestion}?`
    const message = `there is no operator ${show(written)}; ${hint}`
    this.#problems.add({ code: 'unknown_operator', message, path, suggestion })
    return null
  }
}
