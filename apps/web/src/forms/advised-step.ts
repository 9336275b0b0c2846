/** Reads the operator that an error recommends, such as `convert it first (algo_local_cast)`, and fills in its form. */
import type { JsonObject } from '@celeriac/core'
import type { AlgorithmManifest } from '@celeriac/dag'
import { shortName } from '../api/algorithm-names.ts'
import type { Algorithms } from '../api/algorithms.ts'
import type { PreviewTable } from '../preview/preview-state.ts'
import { classifyType } from '../table/type-names.ts'

export interface AdvisedStep {
  readonly manifest: AlgorithmManifest
  readonly params: JsonObject
  /** The position, among the given inputs, of the table that needs the step. */
  readonly input: number
}

/** Other mentions of an algorithm describe an operator, or recommend replacing one. */
const advice = /(?<!") \((algo_\w+)\)|\b(?:or use|add) (algo_\w+_(?:cast|binning))\b/
const castTypes = {
  integer: 'int',
  number: 'float',
  boolean: 'bool',
  date: 'datetime',
  datetime: 'datetime',
  string: 'string',
}

/** `inputs` are the previews of the failing operator's tables, where they are known. */
export function readAdvisedStep(
  message: string,
  algorithms: Algorithms,
  inputs: readonly (PreviewTable | undefined)[],
): AdvisedStep | null {
  const [, bracketed, named] = advice.exec(message.replaceAll(/"[^"]*"/g, '""')) ?? []
  const manifest = algorithms.get(bracketed ?? named ?? '')
  if (
    !manifest?.inputs[0]?.type.includes('Table') ||
    manifest.outputs[0]?.type !== 'Table' ||
    inputs.length === 0
  )
    return null
  // A join names the key of each table.
  const columns = [...message.matchAll(/(?:column|feature|key) "([^"]+)"/g)].flatMap(([, name]) => name ?? [])
  const places = inputs.map(
    (table, at) => table?.columns?.findIndex(({ name }) => name === (columns[at] ?? columns[0])) ?? -1,
  )
  const types = inputs.map((table, at) => classifyType(table?.columns?.[places[at] ?? -1]?.type ?? ''))
  // Text that is no number makes the cast fail. The other way round, 1 would silently not match "001".
  const input = Math.max(0, types.indexOf('string'))
  const column = columns[input] ?? columns[0]
  if (column === undefined) return { manifest, params: {}, input }
  const isYesOrNo = inputs[input]?.rows.every((row) =>
    /^(yes|no|true|false|null)$/i.test(String(row[places[input] ?? -1])),
  )
  const wanted =
    types.find((type) => type !== undefined && type !== types[input]) ??
    (/\b(?:not|to) (?:a )?(date|text)/.exec(message)?.[1]?.replace('text', 'string') as
      | 'date'
      | 'string'
      | undefined) ??
    (isYesOrNo === true ? 'boolean' : 'number')
  const own: Readonly<Record<string, JsonObject>> = {
    cast: { types: { [column]: castTypes[wanted] } },
    filter: { conditions: [{ column, op: 'present' }] },
    select_columns: { exclude: [column] },
  }
  const isOnlyColumn = 'columns' in manifest.params.properties && !message.includes('more such columns')
  return {
    manifest,
    input,
    params: own[shortName(manifest.algo_name)] ?? (isOnlyColumn ? { columns: [column] } : {}),
  }
}
