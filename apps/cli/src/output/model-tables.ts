import type {
  ModelChangeView,
  ModelRouteView,
  ModelStateView,
  ModelView,
  SignatureColumn,
} from '@celeriac/contracts'
import { isMapping } from '@celeriac/core'
import type { Io } from '../io.ts'
import { readPlainName, usePlainNames } from './algorithm-name.ts'
import { localTime } from './duration.ts'
import { legible, oneLine } from './legible.ts'
import { metricMeanings } from './metrics-table.ts'
import { describeImportance } from './ranking-lines.ts'
import { renderTable } from './table.ts'
import { teamColumn } from './team-column.ts'

/** `native`, `python`; '' when that was not found out. */
const runtimeOf = ({ serving }: ModelView): string => textOf(serving?.['runtime'])

const textOf = (value: unknown): string =>
  typeof value === 'string' || typeof value === 'number' ? String(value) : ''

/** A draft stays marked. Other versions that were held back are marked until they get an alias. */
function holdMark({ deployment, aliases }: ModelView): string {
  const { reason, rolled_back: isRolledBack } = isMapping(deployment['held']) ? deployment['held'] : {}
  if (isRolledBack === true && aliases.length === 0) return ' (rolled back)'
  if (reason === 'draft') return ' (draft)'
  return reason === undefined || aliases.length > 0 ? '' : ' (held)'
}

/** Versions of release 0.5 have it only among the parameters. */
const targetOf = ({ deployment: { target, params } }: ModelView): string =>
  oneLine(textOf(target ?? (isMapping(params) ? params['y_col'] : null)))

/** The main metrics, or those of the user's own code. `--json` has them all. */
function pickMetrics({ metrics }: ModelView, most: number): Record<string, unknown> {
  const main = Object.keys(metricMeanings).filter((name) => name in metrics)
  const names = main.length > 0 || most === 1 ? main : Object.keys(metrics)
  return Object.fromEntries(names.slice(0, most).map((name) => [name, metrics[name]]))
}

/** '' when there are none. */
export const modelTable = (models: readonly ModelView[], io: Io): string =>
  renderTable<ModelView>(
    [
      { title: 'model', value: (model) => model.name, shrinksTo: 20 },
      {
        title: 'version',
        align: 'right',
        value: (model) =>
          `${model.version}${holdMark(model)}${model.doubts === undefined ? '' : ' (warnings)'}`,
      },
      {
        title: 'aliases',
        value: ({ aliases, archived_at }) => (archived_at === null ? aliases.join(', ') : '(archived)'),
        shrinksTo: 8,
      },
      { title: 'predicts', value: targetOf, shrinksTo: 8 },
      { title: 'score', value: (model) => pairs(pickMetrics(model, 1), 4) },
      {
        title: 'served by',
        isOptional: true,
        value: (model) =>
          runtimeOf(model) + (model.serving_check?.status === 'mismatch' ? ' (mismatch)' : ''),
      },
      {
        title: 'algorithm',
        value: ({ deployment }) => readPlainName(textOf(deployment['algorithm'])),
        shrinksTo: 9,
        isOptional: true,
      },
      { title: 'run', value: (model) => model.run_id, isOptional: true },
      { title: 'by', value: (model) => model.created_by ?? '', shrinksTo: 6, isOptional: true },
      { title: 'deployed', value: (model) => localTime(model.created_at), shrinksTo: 10 },
      ...teamColumn(models),
    ],
    models,
    io,
  )

/** One line per fact; what is not known is left out. */
export function modelLines(model: ModelView): readonly string[] {
  const { deployment } = model
  const facts: readonly (readonly [string, string])[] = [
    ['model', `${model.name}, version ${model.version}${holdMark(model)}`],
    ['aliases', model.aliases.join(', ') || 'none'],
    ['archived', model.archived_at === null ? '' : localTime(model.archived_at)],
    [
      'deployed',
      `${localTime(model.created_at)}${model.created_by === null ? '' : ` by ${model.created_by}`}`,
    ],
    ['by', `operator ${model.operator_id} of run ${model.run_id}, attempt ${model.attempt}`],
    ...(model.commit === undefined ? [] : [['commit', model.commit] as const]),
    ['predicts', targetOf(model)],
    ['algorithm', readPlainName(textOf(deployment['algorithm']))],
    ['parameters', pairs(deployment['params'])],
    ['threshold', textOf(model.threshold)],
    ['metrics', pairs(pickMetrics(model, 8))],
    ...(model.doubts ?? []).map(({ message }) => ['warning', oneLine(usePlainNames(message))] as const),
    ['relies on', describeImportance(model.important_columns ?? [])],
    ['data', textOf(deployment['data_hash'])],
    ['libraries', pairs(deployment['library_versions'])],
    ['inputs', inputsOf(model.signature)],
    [
      'request',
      `POST /api/v1/models/${encodeURIComponent(model.name)}/predict {"rows": [{INPUT: VALUE, …}]}`,
    ],
    ['served by', servingText(model)],
    ...servingCheckFacts(model),
    ['files', model.uri],
  ]
  return facts.filter(([, value]) => value !== '').map(([title, value]) => `${title.padEnd(10)}  ${value}`)
}

function servingCheckFacts({ serving_check: check }: ModelView): (readonly [string, string])[] {
  if (check === undefined) return []
  const summary = {
    passed: `passed, ${check.rows} raw rows get the scores of the DAG`,
    warning: 'warning, not every step is served',
    mismatch: 'mismatch, raw rows get other scores than in the DAG',
  }[check.status]
  return [
    ['check', summary ?? check.status],
    ...check.findings.map(({ message }) => ['', oneLine(usePlainNames(message))] as const),
  ]
}

function servingText(model: ModelView): string {
  const { serving } = model
  const difference = serving?.['max_difference']
  const checked =
    typeof difference === 'number'
      ? `, ${difference === 0 ? 'no difference' : `differs by at most ${difference.toExponential(1)}`} on ${textOf(serving?.['rows'])} rows`
      : ''
  const reason = textOf(serving?.['reason'])
  return `${runtimeOf(model)}${checked}${reason === '' ? '' : `: ${reason}`}`
}

/** A model may have hundreds: --json has them all. */
const mostInputs = 6

function inputsOf(signature: unknown): string {
  const inputs = (signature as { readonly inputs?: unknown } | null)?.inputs
  if (!Array.isArray(inputs)) return ''
  const shown = inputs.slice(0, mostInputs).map((input: SignatureColumn) => describeInput(input))
  return [...shown, ...(inputs.length > mostInputs ? [`${inputs.length - mostInputs} more`] : [])].join(', ')
}

const mostCategories = 10

function describeInput({
  name,
  type,
  integer,
  list = false,
  required,
  min,
  max,
  zone,
  categories,
}: SignatureColumn): string {
  const facts = [`${list === false ? '' : 'list of '}${integer === true ? 'integer' : type}`]
  if (required === true) facts.push('required')
  if (min !== undefined) facts.push(`at least ${min}`)
  if (max !== undefined) facts.push(`at most ${max}`)
  if (zone !== undefined) facts.push(zone)
  if (categories !== undefined)
    facts.push(
      `one of ${categories.length > mostCategories ? `${categories.length} categories` : oneLine(JSON.stringify(categories))}`,
    )
  return `${legible(name)} (${facts.join(', ')})`
}

function pairs(value: unknown, digits = 6): string {
  if (typeof value !== 'object' || value === null) return ''
  return Object.entries(value)
    .filter(([, inner]) => inner !== null)
    .map(([key, inner]) => legible(`${key} ${valueText(inner, digits)}`))
    .join(', ')
}

function valueText(value: unknown, digits: number): string {
  if (typeof value === 'number') return String(Number(value.toPrecision(digits)))
  return typeof value === 'string' ? value : JSON.stringify(value)
}

type Share = ModelStateView['canary']
const shareText = (share: Share): string =>
  share === null ? 'none' : `version ${share.version}, ${share.percent} %`

/** One line per fact. */
export const stateLines = (state: ModelStateView | ModelRouteView): readonly string[] => [
  `${'model'.padEnd(10)}  ${state.name}, revision ${state.revision}`,
  ...('primary' in state
    ? [
        `${'serves'.padEnd(10)}  ${state.primary === null ? 'nothing: all versions are held or archived' : shareText(state.primary)}`,
      ]
    : []),
  `${'canary'.padEnd(10)}  ${shareText(state.canary)}`,
  `${'shadow'.padEnd(10)}  ${shareText(state.shadow)}`,
  ...Object.entries(state.aliases).map(
    ([alias, version], index) =>
      `${(index === 0 ? 'aliases' : '').padEnd(10)}  ${alias} → version ${version}`,
  ),
]

/** '' when there are none. */
export const changeTable = (changes: readonly ModelChangeView[], io: Io): string =>
  renderTable<ModelChangeView>(
    [
      { title: 'revision', align: 'right', value: ({ revision }) => String(revision) },
      { title: 'when', value: ({ at }) => localTime(at), shrinksTo: 10 },
      { title: 'what', value: ({ kind }) => kind.replace('_', ' ') },
      { title: 'version', align: 'right', value: ({ version }) => (version === null ? '' : String(version)) },
      { title: 'alias', value: ({ alias }) => alias ?? '', shrinksTo: 8 },
      {
        title: 'before',
        align: 'right',
        value: ({ previous_version }) => (previous_version === null ? '' : String(previous_version)),
      },
      { title: 'traffic', value: trafficText, shrinksTo: 8 },
      { title: 'who', value: ({ actor }) => actor ?? 'a run', shrinksTo: 6 },
    ],
    changes,
    io,
  )

function trafficText({ traffic }: ModelChangeView): string {
  if (traffic === null) return ''
  const shares = (['canary', 'shadow'] as const).flatMap((role) => {
    const share = traffic[role]
    return share === null ? [] : [`${role} ${share.version}:${share.percent}`]
  })
  return shares.join(', ') || 'none'
}
