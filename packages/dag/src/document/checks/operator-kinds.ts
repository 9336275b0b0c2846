/** Which kind an operator is, and which settings that kind can use. */
import { isVerdict, verdicts, type JsonValue, type PlanWait } from '@celeriac/core'
import { poolNamePattern, poolNameRule } from '../../names/pool-choice.ts'
import { show } from '../../values/show-value.ts'
import { yaml11Value } from '../../values/yaml11-values.ts'
import { present } from '../yaml/yaml-tree.ts'
import { type CheckedOperator, type OperatorKind, operatorKinds } from './operator.ts'
import type { OperatorSite } from './operator-site.ts'

/** An operator without a kind counts as an algorithm whose name is missing. */
export function readKind({ details, path, problems }: OperatorSite): OperatorKind {
  let kind: OperatorKind | undefined
  for (const other of operatorKinds) {
    if (present(details, other) === undefined) continue
    kind ??= other
    // The reader of tasks reports an `algo_name` beside `task`.
    if (other === kind || other === 'algo_name') continue
    const message = `an operator has ${kind} or ${other}, not both; make the ${other} an operator of its own, and order the two with depends_on`
    problems.add({ code: 'invalid_value', message, path: [...path, other], atKey: true })
  }
  return kind ?? 'algo_name'
}

type Reasons = Readonly<Record<string, string>>

const neverWaits = 'only an operator that waits can be skipped at its timeout; use allow_failure: true'

/** The settings that would have no effect on this kind, or a harmful one, each with the reason. */
function idleSettings(kind: Exclude<OperatorKind, 'algo_name'>, wait: PlanWait | null): Reasons {
  if (kind === 'task') return { on_timeout: neverWaits }
  const shared = {
    params: kind === 'run' ? 'write them under run, as parameters' : `write them under ${kind}`,
    args: kind === 'command' ? 'write them under command' : 'only a task has them',
    kwargs: 'only a task has them',
    queue: 'only a task has one',
    broker: 'only a task has one',
    cache: 'it happens in every run',
  }
  const onWorker = {
    ...shared,
    executor: 'it always runs on a local worker',
    platform: 'it always runs on a local worker',
  }
  if (kind === 'command' || kind === 'http') return { ...onWorker, on_timeout: neverWaits }
  if (wait === null) return shared
  if (wait.kind === 'poll') return onWorker
  const noWorker = wait.kind === 'run' ? 'set it in the DAG that is run' : 'it needs no worker'
  const inEngine = { ...shared, executor: noWorker, platform: noWorker, resources: noWorker }
  if (wait.kind === 'run') return inEngine
  const idle = {
    ...inEngine,
    pool: noWorker,
    priority: noWorker,
    retries: 'it is never retried',
    retry_delay: 'it is never retried',
  }
  if (wait.kind === 'time') return idle
  return {
    ...idle,
    for_each: 'ask once for the whole list, or put the approval into a DAG that run repeats',
    allow_failure:
      'what follows would run after a rejection; to go on without an answer, write on_timeout: skip',
  }
}

export function refuseIdleSettings(kind: OperatorKind, wait: PlanWait | null, site: OperatorSite): void {
  if (kind === 'algo_name') return
  const { details, path, problems } = site
  for (const [key, reason] of Object.entries(idleSettings(kind, wait))) {
    const node = present(details, key)
    // The console writes empty params for every operator, and a shared YAML anchor may turn things off.
    const isOff = node?.kind === 'mapping' ? node.entries.size === 0 : isOffValue(key, node?.value)
    if (isOff) continue
    const what = wait?.kind === 'approval' ? 'an approval' : kind === 'http' ? 'an http call' : `a ${kind}`
    const message = `${what} takes no ${key}: ${reason}`
    problems.add({ code: 'invalid_value', message, path: [...path, key], atKey: true })
  }
}

const isOffValue = (key: string, value: JsonValue | undefined): boolean =>
  key === 'on_timeout'
    ? value !== 'skip'
    : value === undefined || value === 0 || yaml11Value(value, ['boolean']) === false

export function reportSetting(key: string, fault: string, { path, problems }: OperatorSite): void {
  problems.add({ code: 'invalid_value', message: `${key} ${fault}`, path: [...path, key] })
}

export function readMaterialize(kind: OperatorKind, site: OperatorSite): boolean {
  const value = yaml11Value(present(site.details, 'materialize')?.value ?? false, ['boolean'])
  if (value === false || (value === true && kind === 'algo_name')) return value
  const fault =
    value === true ? 'needs an algorithm that writes tables' : `must be true or false; got ${show(value)}`
  reportSetting('materialize', fault, site)
  return false
}

export function readSensitivity(site: OperatorSite): CheckedOperator['sensitivity'] {
  const value = yaml11Value(present(site.details, 'sensitive')?.value ?? false, ['boolean'])
  if (value === false) return null
  if (value === 'inputs') return value
  if (value !== true) reportSetting('sensitive', `must be true, false or inputs; got ${show(value)}`, site)
  return 'all'
}

/** Any other executor runs work that may outlive its worker, or on workers that cannot stop it when the lock is lost. */
export function readLock(executor: string, site: OperatorSite): string | null {
  const name = present(site.details, 'lock')?.value ?? null
  if (name === null || executor === '') return null
  const isName = typeof name === 'string' && poolNamePattern.test(name)
  if (isName && executor === 'local') return name
  const fault = isName
    ? 'needs an operator that runs on a local worker, such as a command; to limit this one, use a pool'
    : `must be a name of ${poolNameRule}; got ${show(name)}`
  reportSetting('lock', fault, site)
  return null
}

/** Reads one code of a verdict, or a list of them. */
export function readSilence({ details, path, problems }: OperatorSite): string[] {
  return [present(details, 'silence')?.value ?? []].flat().flatMap((code) => {
    if (typeof code === 'string' && isVerdict(code)) return code
    const message = `${show(code)} is not the code of a verdict, such as input_unchanged; silence a warning at the top of the document`
    const suggestion = typeof code === 'string' ? problems.nearest(code, Object.keys(verdicts)) : undefined
    problems.add({ code: 'invalid_value', message, path: [...path, 'silence'], suggestion })
    return []
  })
}

/** Reads `on_timeout` and `allow_failure`. */
export function readOutcomeSettings(
  site: OperatorSite,
): Pick<CheckedOperator, 'skipsOnTimeout' | 'allowsFailure'> {
  const { details } = site
  const onTimeout = present(details, 'on_timeout')?.value ?? 'fail'
  if (onTimeout !== 'fail' && onTimeout !== 'skip')
    reportSetting('on_timeout', `must be fail or skip; got ${show(onTimeout)}`, site)
  if (onTimeout === 'skip' && present(details, 'timeout') === undefined)
    reportSetting('on_timeout', 'needs a timeout on the same operator, such as timeout: 6h', site)
  const allowed = yaml11Value(present(details, 'allow_failure')?.value ?? false, ['boolean'])
  if (allowed === 'items' && present(details, 'for_each') === undefined)
    reportSetting(
      'allow_failure',
      'can be items only with a for_each; write true to allow this operator to fail',
      site,
    )
  else if (allowed !== 'items' && typeof allowed !== 'boolean')
    reportSetting('allow_failure', `must be true, false or items; got ${show(allowed)}`, site)
  return { skipsOnTimeout: onTimeout === 'skip', allowsFailure: allowed === true }
}
