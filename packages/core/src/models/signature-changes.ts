/** How the requests and answers of two model versions differ, by the rules of `checkRows` in the contracts. */

export interface SignatureChange {
  readonly kind:
    | 'added'
    | 'removed'
    | 'retyped'
    | 'required'
    | 'narrowed'
    | 'rezoned'
    | 'strict'
    | 'reordered'
    | 'output_removed'
    | 'output_retyped'
  /** Empty for `reordered` and `strict`. */
  readonly column: string
  /** The types before and after; null where the column is absent. */
  readonly from: string | null
  readonly to: string | null
  /** Whether rows by name that the old version accepts are refused with 422. */
  readonly isRefused: boolean
}

interface Column {
  readonly name: string
  readonly type: string
  readonly nullable?: boolean
  readonly integer?: boolean
  readonly required?: boolean
  readonly categories?: readonly unknown[]
  readonly min?: number
  readonly max?: number
  readonly zone?: string
  readonly list?: boolean | number
}

const itemTypeOf = ({ type, integer }: Column): string => (integer === true ? 'integer' : type)
function typeOf(column: Column): string {
  const { list = false } = column
  return itemTypeOf(column) + (list === false ? '' : `[${list === true ? '' : list}]`)
}
const isOptional = ({ nullable, required }: Column): boolean => nullable === true && required !== true
const isStrict = (signature: unknown): boolean => (signature as { strict?: boolean }).strict === true

/** Every value of the first type is also one of the second. */
const widenings = new Set(['integer number', 'datetime string'])

function isWidened(was: Column, column: Column): boolean {
  const [from, to] = [itemTypeOf(was), itemTypeOf(column)]
  const [old, next] = [was.list ?? false, column.list ?? false]
  return (from === to || widenings.has(`${from} ${to}`)) && (old === next || (old !== false && next === true))
}

function losesCategories(was: Column, { categories }: Column): boolean {
  const kept = new Set(categories)
  return categories !== undefined && (was.categories?.some((each) => !kept.has(each)) ?? true)
}

const losesNumbers = (was: Column, { min = -Infinity, max = Infinity }: Column): boolean =>
  min > (was.min ?? -Infinity) || max < (was.max ?? Infinity)

const losesMissing = (was: Column, column: Column): boolean =>
  (was.nullable === true && column.nullable !== true) || (isOptional(was) && !isOptional(column))

function readColumns(signature: unknown, part: 'inputs' | 'outputs'): ReadonlyMap<string, Column> | null {
  const columns = (signature as Readonly<Record<string, unknown>> | null | undefined)?.[part]
  return Array.isArray(columns) ? new Map((columns as Column[]).map((each) => [each.name, each])) : null
}

/** Returns null if a signature is not known, which is the case for models with very many inputs. */
export function compareSignatures(before: unknown, after: unknown): readonly SignatureChange[] | null {
  const [old, next] = [readColumns(before, 'inputs'), readColumns(after, 'inputs')]
  if (old === null || next === null) return null
  const changes: SignatureChange[] = []
  const add = (kind: SignatureChange['kind'], from?: Column, to?: Column, isRefused = false): void => {
    const column = (from ?? to)?.name ?? ''
    changes.push({ kind, column, from: from ? typeOf(from) : null, to: to ? typeOf(to) : null, isRefused })
  }
  const removed = [...old.values()].filter(({ name }) => !next.has(name))
  for (const column of next.values()) {
    const was = old.get(column.name)
    // A row with an unknown key may not leave out an optional column, since the key may be its misspelt name.
    if (was === undefined) add('added', undefined, column, !isOptional(column) || removed.length > 0)
    else {
      if (typeOf(was) !== typeOf(column)) add('retyped', was, column, !isWidened(was, column))
      if (losesMissing(was, column)) add('required', was, column, true)
      if (losesCategories(was, column) || losesNumbers(was, column)) add('narrowed', was, column, true)
      if ((was.zone ?? 'UTC') !== (column.zone ?? 'UTC')) add('rezoned', was, column)
    }
  }
  if (isStrict(after) && !isStrict(before)) add('strict', undefined, undefined, true)
  for (const column of removed) add('removed', column)
  const shared = [...old.keys()].filter((name) => next.has(name))
  if ([...next.keys()].filter((name) => old.has(name)).some((name, place) => name !== shared[place]))
    add('reordered')
  const outputs = readColumns(after, 'outputs')
  for (const was of readColumns(before, 'outputs')?.values() ?? []) {
    const output = outputs?.get(was.name)
    if (output === undefined) add('output_removed', was)
    else if (output.type !== was.type) add('output_retyped', was, output)
  }
  return changes.toSorted((a, b) => Number(b.isRefused) - Number(a.isRefused))
}
