import { plainTaskExecutor } from '@celeriac/core'
import { platformNameSchema } from '../../names/platform-name.ts'
import { show } from '../../values/show-value.ts'
import { checkKeys, operatorKeys } from '../document-keys.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import { checkSchema } from '../problems/schema-problems.ts'
import { asMapping, type DagShape } from '../read-shape.ts'
import { withDefaults } from '../settings/read-operator-defaults.ts'
import { present, type YamlMapping, type YamlNode } from '../yaml/yaml-tree.ts'
import type { CheckedOperator, OperatorKind } from './operator.ts'
import { readOperatorForm } from './operator-form.ts'
import {
  readKind,
  readLock,
  readMaterialize,
  readOutcomeSettings,
  readSensitivity,
  readSilence,
  refuseIdleSettings,
  reportSetting,
} from './operator-kinds.ts'
import { readOperatorSettings } from './operator-settings.ts'
import {
  type OperatorContext,
  type OperatorSite,
  type OperatorWork,
  templatesIn,
  withItemTable,
} from './operator-site.ts'
import { readAlgorithm, readCall } from './read-algorithm.ts'
import { readChildRun } from './read-child-run.ts'
import { readConf } from './read-conf.ts'
import { readForEach } from './read-for-each.ts'
import { readPlainTask } from './read-plain-task.ts'
import { readResources } from './read-resources.ts'
import { readWait } from './read-wait.ts'

/**
 * Checks every operator by itself. The listed ones come first, in order; described but unlisted ones follow, so that
 * edges to them are not reported as well.
 */
export function checkOperators(
  shape: DagShape,
  context: OperatorContext,
  problems: ProblemList,
): ReadonlyMap<string, CheckedOperator> {
  const operators = new Map<string, CheckedOperator>()
  const unlistedIds = [...shape.details.keys()].filter((id) => !shape.listed.has(id))
  const undescribedIds = [...shape.listed.keys()].filter((id) => !shape.details.has(id))
  let ordinal = 0
  for (const [id, listPath] of shape.listed) {
    const node = shape.details.get(id)?.node
    if (node === undefined && shape.hasDetails) {
      const suggestion = problems.nearest(id, unlistedIds)
      const hint = suggestion === undefined ? 'describe it there' : `did you mean ${suggestion}?`
      const message = `${show(id)} has no entry in operator_details; ${hint}`
      problems.add({ code: 'missing_details', message, path: listPath, suggestion })
    }
    const entry = { id, ordinal, listPath, node }
    operators.set(id, checkOperator(entry, context, problems))
    ordinal += 1
  }
  for (const id of unlistedIds.slice(0, context.limits.operators)) {
    const path = ['dag', 'operator_details', id]
    const suggestion = problems.nearest(id, undescribedIds)
    const hint = suggestion === undefined ? 'list it, or remove its details' : `did you mean ${suggestion}?`
    const message = `${show(id)} is not in operator_list; ${hint}`
    problems.add({ code: 'unlisted_operator', message, path, atKey: true, suggestion })
    const entry = { id, ordinal: -1, listPath: path, node: shape.details.get(id)?.node }
    operators.set(id, checkOperator(entry, context, problems))
  }
  return operators
}

interface OperatorEntry {
  readonly id: string
  readonly ordinal: number
  readonly listPath: DocumentPath
  readonly node: YamlNode | undefined
}

function checkOperator(
  entry: OperatorEntry,
  context: OperatorContext,
  problems: ProblemList,
): CheckedOperator {
  const { id, ordinal, node } = entry
  const path = ['dag', 'operator_details', id]
  const details =
    node?.kind === 'mapping' ? node : node && asMapping(node, path, `operator ${show(id)}`, problems)
  if (details == null)
    return { id, ordinal, path: node === undefined ? entry.listPath : path, ...unreadOperator }
  checkKeys(details, path, operatorKeys, problems)
  checkLabels(details, path, problems)
  const itemFault = present(details, 'for_each')
    ? null
    : 'is known only in an operator with for_each; add that, or write $${{ … }} for the text itself'
  const site = { details, path, context, problems, reader: { id, itemFault } }
  const kind = readKind(site)
  const work = readers[kind](site)
  const wait = work.wait ?? null
  // A limit that suits one piece of work would cut short an approval or a whole child run.
  const defaults = wait === null ? context.shape.operatorDefaults : null
  const completed = withDefaults(details, defaults)
  if (wait === null && present(details, 'retry_delay') && !present(completed, 'retries'))
    reportSetting('retry_delay', 'needs retries, such as retries: 2', site)
  const settings = readOperatorSettings(completed, path, problems, wait?.kind === 'poll' ? pollRetries : null)
  refuseIdleSettings(kind, wait, site)
  const named = kind === 'algo_name' ? settings.executor : null
  if (named !== null && !context.executors.includes(named)) {
    const message = `executor must be one of ${context.executors.join(', ')}; got ${show(named)}`
    const suggestion = problems.nearest(named, context.executors)
    problems.add({ code: 'invalid_value', message, path: [...path, 'executor'], suggestion })
  }
  const executor = named ?? work.executor ?? ''
  const manifest = work.manifest ?? null
  // `refuseIdleSettings` has reported the platform of the other kinds.
  const isPlaced = kind === 'algo_name' || kind === 'task'
  const { skipsOnTimeout, allowsFailure } = readOutcomeSettings(site)
  // Written out field by field: a large document has thousands of operators, and spreading costs several times as much.
  return {
    id,
    ordinal,
    path,
    manifest: kind !== 'algo_name' && itemFault === null ? withItemTable(manifest) : manifest,
    kind,
    task: work.task ?? null,
    wait,
    skipsOnTimeout,
    allowsFailure,
    materializes: readMaterialize(kind, site),
    sensitivity: readSensitivity(site),
    silence: readSilence(site),
    lock: readLock(executor, site),
    algoName: work.algoName ?? '',
    executor,
    params: work.params ?? {},
    form: readOperatorForm(kind, work, site),
    templates: work.templates ?? null,
    triggerRule: settings.triggerRule,
    retry: settings.retry,
    timeoutMs: settings.timeoutMs,
    forEach: readForEach(kind, work.templates ?? [], site),
    resources:
      defaults !== null && executor === 'local' && !present(details, 'resources')
        ? defaults.resources
        : readResources(details, path, executor, problems),
    conf: readConf(details, path, executor, problems),
    platform: isPlaced ? readPlatform(details, path, executor, problems) : null,
  }
}

/** A poll that cannot reach its file server or database once should not end a wait of hours. */
const pollRetries = 3

const readers: Readonly<Record<OperatorKind, (site: OperatorSite) => OperatorWork>> = {
  algo_name: readAlgorithm,
  task: readTask,
  wait: readWait,
  run: readChildRun,
  command: (site) => readCall('command', site),
  http: (site) => readCall('http', site),
}

function readTask(site: OperatorSite): OperatorWork {
  const { details, path, context, problems } = site
  const task = readPlainTask(details, path, context.limits, problems)
  const templates =
    task &&
    templatesIn(
      { values: { args: task.args, kwargs: task.kwargs }, locate: (steps) => [...path, ...steps] },
      site,
    )
  return { task, templates, executor: plainTaskExecutor }
}

const unreadOperator = {
  manifest: null,
  kind: 'algo_name',
  task: null,
  wait: null,
  forEach: null,
  skipsOnTimeout: false,
  allowsFailure: false,
  materializes: false,
  silence: [],
  sensitivity: null,
  lock: null,
  algoName: '',
  executor: '',
  platform: null,
  resources: null,
  conf: null,
  params: {},
  form: null,
  templates: null,
  triggerRule: 'all_success',
  retry: { max: 0, backoffMs: 0, backoffMaxMs: 0, jitter: false },
  timeoutMs: null,
} as const satisfies Partial<CheckedOperator>

/** Labels and the place on the canvas: only the console reads them. */
function checkLabels(details: YamlMapping, path: DocumentPath, problems: ProblemList): void {
  for (const key of ['data_type', 'type', 'cn_name']) {
    const value = details.entries.get(key)?.node.value ?? null
    if (value === null || typeof value === 'string') continue
    const message = `${key} should be a string; it is kept as it is`
    problems.add({ code: 'malformed_canvas', message, path: [...path, key] })
  }
  const coordinate = details.entries.get('coordinate')?.node.value ?? null
  if (coordinate === null || isPoint(coordinate)) return
  const message = 'coordinate should be {x: number, y: number}; it is kept as it is'
  problems.add({ code: 'malformed_canvas', message, path: [...path, 'coordinate'] })
}

const isPoint = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  'x' in value &&
  'y' in value &&
  typeof value.x === 'number' &&
  typeof value.y === 'number'

/** The compute platform that an operator names. */
function readPlatform(
  details: YamlMapping,
  path: DocumentPath,
  executor: string,
  problems: ProblemList,
): string | null {
  const value = details.entries.get('platform')?.node.value ?? null
  if (value === null || executor === '') return null
  const keyPath = [...path, 'platform']
  if (executor === 'dc') return checkSchema(platformNameSchema, value, keyPath, problems)
  const message = `platform needs executor: dc, and this operator runs on ${executor}`
  problems.add({ code: 'invalid_value', message, path: keyPath, atKey: true })
  return null
}
