import { maxPredictRows, type ModelSignature } from '@celeriac/contracts'
import { nearestName } from '@celeriac/dag/names'
import type { Problems } from './problems.ts'
import type { Tensor } from './tensors.ts'

/** Rows as lists; `columns` names their places, null: the order of the signature. */
export interface TensorRows {
  readonly rows: readonly (readonly unknown[])[]
  readonly columns: readonly string[] | null
}

/**
 * The rows that a request's tensors hold: of one `[n, f]` in the order of the signature, whatever it is called, or of one
 * `[n]` or `[n, 1]` per column, and `[n, k]` for a column of lists. The tensor `key` may come beside either form.
 * Faults are added to `problems`, and then no rows are returned.
 */
export function rowsOfTensors(
  tensors: readonly Tensor[],
  { inputs }: Pick<ModelSignature, 'inputs'>,
  problems: Problems,
  key: string | null = null,
): TensorRows {
  const keyAt = tensors.length > 1 ? tensors.findIndex(({ name }) => name === key) : -1
  const keys = tensors[keyAt]
  if (keys === undefined || inputs.some(({ name }) => name === key))
    return readInputs(tensors, inputs, problems)
  const { rows, columns } = readInputs(tensors.toSpliced(keyAt, 1), inputs, problems, keyAt)
  if (problems.count === 0 && keys.values.length !== rows.length)
    problems.add(`inputs[${keyAt}].shape`, `expected [${rows.length}], got [${keys.shape.join(', ')}]`)
  return {
    rows: rows.map((row, at) => [...row, keys.values[at]]),
    columns: [...(columns ?? inputs.map(({ name }) => name)), keys.name],
  }
}

/** `keyAt` is the place of the tensor that was taken out, so that problems name the places of the request. */
function readInputs(
  tensors: readonly Tensor[],
  inputs: ModelSignature['inputs'],
  problems: Problems,
  keyAt = Infinity,
): TensorRows {
  const pathOf = (index: number): string => `inputs[${index < keyAt ? index : index + 1}]`
  const [first] = tensors
  const none = { rows: [], columns: null }
  if (first === undefined) return none
  const isTable =
    tensors.length === 1 && inputs.length > 1 && first.shape.length === 2 && !inputs.some(({ list }) => list)
  const count = first.shape[0] ?? 0
  if (count === 0 || count > maxPredictRows) {
    problems.add(`${pathOf(0)}.shape`, `expected 1 to ${maxPredictRows} rows, got ${count}`)
    return none
  }
  return isTable && first.shape[1] !== 1
    ? fromTable(first, inputs, problems, pathOf(0))
    : fromColumns(tensors, inputs, problems, pathOf)
}

function fromTable(
  { shape, values }: Tensor,
  inputs: ModelSignature['inputs'],
  problems: Problems,
  path: string,
): TensorRows {
  const [count = 0, width = 0] = shape
  if (width !== inputs.length) {
    problems.addMisfit(`${path}.shape`, `${width} columns, but the model has ${inputs.length} inputs`)
    return { rows: [], columns: null }
  }
  const rows = Array.from({ length: count }, (_, row) => values.slice(row * width, (row + 1) * width))
  return { rows, columns: null }
}

function fromColumns(
  tensors: readonly Tensor[],
  inputs: ModelSignature['inputs'],
  problems: Problems,
  pathOf: (index: number) => string,
): TensorRows {
  const known = inputs.map(({ name }) => name)
  const [only] = inputs
  // A model of one input leaves no doubt, whatever the tensor is called.
  const isUnnamed = tensors.length === 1 && inputs.length === 1
  const columns = tensors.map(({ name }) => (isUnnamed && only !== undefined ? only.name : name))
  const count = tensors[0]?.shape[0] ?? 0
  const names = new Set(known)
  const lists = new Set(inputs.filter(({ list }) => list).map(({ name }) => name))
  const given = new Set<string>()
  for (const [index, { shape }] of tensors.entries()) {
    const name = columns[index] ?? ''
    const path = pathOf(index)
    // To find out what was meant costs more than to read it.
    if (problems.isFull) break
    if (!names.has(name)) problems.addMisfit(`${path}.name`, unknownName(name, known))
    else if (given.has(name)) problems.add(`${path}.name`, `"${name}" is given twice`)
    given.add(name)
    const isColumn = shape.length === 1 || (shape.length === 2 && (shape[1] === 1 || lists.has(name)))
    if (!isColumn || shape[0] !== count)
      problems.add(
        `${path}.shape`,
        `expected [${count}] or [${count}, ${lists.has(name) ? 'k' : 1}], got [${shape.join(', ')}]`,
      )
  }
  // A nullable input may be left out, unless an unknown tensor may be its misspelt name.
  const hasUnknown = columns.some((name) => !names.has(name))
  const all = new Set(columns)
  const missing = inputs.filter(({ name, nullable }) => !all.has(name) && (hasUnknown || !nullable))
  if (tensors.length > 1 || columns.some((name) => names.has(name)))
    for (const { name, type } of missing.slice(0, 20))
      problems.addMisfit('inputs', `the model's input "${name}" (${type}) is missing`)
  if (problems.count > 0) return { rows: [], columns: null }
  const widths = tensors.map(({ shape }, at) => (lists.has(columns[at] ?? '') ? shape[1] : undefined))
  const rows = Array.from({ length: count }, (_, row) =>
    tensors.map(({ values }, at) => {
      const width = widths[at]
      return width === undefined ? (values[row] ?? null) : values.slice(row * width, (row + 1) * width)
    }),
  )
  return { rows, columns }
}

function unknownName(name: string, known: readonly string[]): string {
  const near = nearestName(name, known)
  const hint =
    near === undefined
      ? `expected one tensor [n, ${known.length}], or one per input`
      : `did you mean "${near}"?`
  return `the model has no input "${name}"; ${hint}`
}
