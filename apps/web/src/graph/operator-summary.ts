import type { DatasetView } from '@celeriac/contracts/http'
import type { JsonValue } from '@celeriac/core'
import type { AlgorithmManifest } from '@celeriac/dag'
import type { TFunction } from 'i18next'
import { shortName } from '../api/algorithm-names.ts'
import type { Operator } from '../document/document.ts'
import { isList, isObject, listIn, numberIn, objectIn, textIn } from '../document/json.ts'

/** The parameters that explain an operator without their titles. Their defaults are shown too. */
const mainParams = new Map(
  Object.entries({
    approval: ['message'],
    cast: ['types'],
    check_sql: ['query', 'file'],
    command: ['connection', 'args'],
    condition: ['expression'],
    derive: ['expressions'],
    execute_sql: ['sql', 'file'],
    fill_missing: ['columns', 'strategy'],
    filter: ['expression', 'conditions'],
    group_by: ['keys', 'aggregates'],
    http: ['method', 'connection', 'path'],
    join: ['how', 'keys'],
    load_model: ['model'],
    read_predictions: ['model'],
    monitor_model: ['model'],
    model_deploy: ['name', 'alias'],
    model_import: ['name', 'alias'],
    python: ['file', 'function'],
    read_file: ['uri'],
    read_jdbc: ['connection', 'table', 'query'],
    read_sql: ['connection', 'query'],
    replace_values: ['column', 'replacements'],
    run: ['dag'],
    scale: ['method', 'columns'],
    select_columns: ['include'],
    sort: ['by'],
    split_column: ['column', 'into'],
    trim_text: ['columns'],
    sql: ['query'],
    wait: ['for'],
    wait_file: ['file', 'path'],
    wait_http: ['connection', 'http', 'path'],
    wait_sql: ['sql', 'query'],
    wait_until: ['until', 'timezone'],
    write: ['table', 'path', 'mode'],
    write_file: ['path'],
    write_sql: ['connection', 'table', 'mode'],
  }),
)
const maxLength = 160

function formatValue(value: JsonValue | undefined): string {
  if (isList(value))
    return value
      .map((item) =>
        isObject(item)
          ? Object.values(item)
              .map(formatValue)
              .join('from' in item ? ' → ' : ' ')
          : formatValue(item),
      )
      .join(', ')
  if (!isObject(value)) return String(value ?? '')
  return Object.entries(value)
    .map(([key, item]) => `${key}: ${formatValue(item)}`)
    .join(', ')
}

/** The opening comment of the code, or else the value of its only `return`. */
function summarizeCode(code: string): string {
  const [first, second] = code.matchAll(/\breturn (.+)/g)
  return /^\s*(?:#(?!!)|""")\s*([^"\n]+)/.exec(code)?.[1] ?? (second === undefined ? first?.[1] : '') ?? ''
}

interface Wording {
  readonly t: TFunction<'canvas'>
  readonly isChinese: boolean
  readonly datasets?: readonly DatasetView[] | undefined
}

/** An operator's settings in one line. Without any, or if they are sensitive, it is the description of its algorithm. */
export function summarizeOperator(
  operator: Operator,
  manifest: AlgorithmManifest | undefined,
  wording: Wording,
): string {
  const parts =
    manifest === undefined || operator.taskName !== null
      ? [operator.details['args'], operator.params].map(formatValue)
      : listSettings(operator, manifest, wording)
  const fallback = (wording.isChinese ? manifest?.cn_description : manifest?.description) ?? ''
  if ((operator.details['sensitive'] ?? false) !== false) return fallback
  const line = (parts.filter(Boolean).join(' · ') || fallback).replaceAll(/\s+/g, ' ').trim()
  return line.length > maxLength ? `${line.slice(0, maxLength)}…` : line
}

function listSettings(
  { params }: Operator,
  manifest: AlgorithmManifest,
  { t, isChinese, datasets }: Wording,
): string[] {
  const kind = shortName(manifest.algo_name)
  const specs = manifest.params.properties
  const findKey = (name: string): string | undefined =>
    [name, textIn(specs[name]?.['x-plain-name']), textIn(specs[name]?.['x-complement-name'])].find(
      (key) => key !== null && params[key] != null,
    ) ?? undefined
  const read = (name: string): JsonValue | undefined =>
    params[findKey(name) ?? name] ?? specs[name]?.['default']

  if (kind === 'split_data' && read('split_type') === 1) {
    const given = numberIn(read('ext1'))
    const share = given === null || findKey('ext1') === 'test' ? given : 1 - given
    if (share !== null) return [t('heldOut', { percent: Number((share * 100).toPrecision(6)) })]
  }
  if (kind === 'flag_rows')
    return [formatValue(read('name')), ['column', 'op', 'value'].map(read).map(formatValue).join(' ').trim()]
  const code = textIn(params['code'])
  const mainNames = mainParams.get(kind) ?? []
  const main = mainNames.map((name) => formatValue(read(name)))
  if (kind === 'python' && code !== null) main.push(summarizeCode(code))
  const covered =
    kind === 'python' ? [...mainNames, 'code', 'bundle', 'inputs', 'outputs', 'schema'] : mainNames
  const required = listIn(manifest.params['required'])
  const others = Object.entries(specs)
    .filter(([name]) => !covered.includes(name))
    .toSorted(([a], [b]) => Number(required.includes(b)) - Number(required.includes(a)))
    .map(([name, spec]) => {
      const key = findKey(name)
      const written = key === undefined || spec['x-ui'] === true ? '' : formatValue(params[key])
      const dataset =
        spec['format'] === 'dataset-id' ? datasets?.find(({ id }) => String(id) === written) : undefined
      const value = dataset?.name || written
      const titles = { ...spec, ...objectIn(objectIn(spec['x-alias-specs'])[key ?? name]) }
      const title = formatValue(objectIn(titles)[isChinese ? 'x-cn-title' : 'title'])
      return value === '' ? '' : value === 'true' ? title : `${title}${isChinese ? '：' : ': '}${value}`
    })
  return [...main, ...others]
}
