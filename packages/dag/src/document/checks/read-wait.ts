import { defaultPollMs, fillTemplates, parseInstant, placeholdersOf } from '@celeriac/core'
import type { JsonObject, JsonValue, Template } from '@celeriac/core'
import { z } from 'zod'
import { timeZoneProblem } from '../../schedule/time-zone-name.ts'
import { show } from '../../values/show-value.ts'
import { standInFor } from '../context/template-validator.ts'
import { refuseUnknownKeys } from '../document-keys.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import { checkSchema } from '../problems/schema-problems.ts'
import { asMapping } from '../read-shape.ts'
import { readTargets } from '../settings/read-notify.ts'
import { present, type YamlMapping } from '../yaml/yaml-tree.ts'
import { duration } from './operator-settings.ts'
import { engineWork, type OperatorSite, type OperatorWork, templatesIn } from './operator-site.ts'
import { applyBuiltin, readParamsAt } from './read-algorithm.ts'

const dayMs = 86_400_000
const delay = duration({ minMs: 0, maxMs: 365 * dayMs, text: 'must be at most 365 days' })
const interval = duration({ minMs: 1_000, maxMs: 7 * dayMs, text: 'must be from 1s to 7 days' })
const question = z.string().refine((text) => text.length <= 2_000, 'must have at most 2000 characters')

/** A decision changes a run, which a viewer may not do. */
const decidingRole = z.enum(['editor', 'admin'])

const polls = {
  file: { algoName: 'algo_local_wait_file', param: 'path' },
  sql: { algoName: 'algo_local_wait_sql', param: 'query' },
  http: { algoName: 'algo_local_wait_http', param: 'path' },
} as const
const subjects = ['file', 'sql', 'http', 'approval', 'until', 'for'] as const

export function readWait(site: OperatorSite): OperatorWork {
  const { details, problems } = site
  const path = [...site.path, 'wait']
  const node = present(details, 'wait')
  if (node?.value === 'approval') return readApproval(null, site)
  if (node?.kind !== 'mapping')
    return engineWork(
      { kind: 'time', delayMs: readDuration(delay, node?.value ?? null, path, site) ?? 0 },
      {},
      null,
    )
  // `approval:` alone is YAML for null, and asks for an approval with the defaults.
  const [subject, other] = subjects.filter((key) =>
    key === 'approval' ? node.entries.has(key) : present(node, key),
  )
  if (subject === undefined) {
    const message = `wait needs one of ${subjects.join(', ')}, as in wait: { for: 10m }`
    if (refuseUnknownKeys(node, path, [...subjects, 'every', 'connection', 'timezone'], problems))
      problems.add({ code: 'missing_key', message, path })
    return {}
  }
  if (other !== undefined && subject !== 'until') {
    const advice =
      other === 'for' || other === 'until'
        ? 'to limit the wait, set timeout on the operator'
        : 'use two operators'
    const message = `a wait has ${subject} or ${other}, not both; ${advice}`
    problems.add({ code: 'invalid_value', message, path: [...path, other], atKey: true })
    return {}
  }
  if (subject === 'file' || subject === 'sql' || subject === 'http') return readPoll(subject, node, site)
  return subject === 'approval' ? readApproval(node, site) : readTime(node, site)
}

function readDuration(
  schema: typeof delay,
  value: JsonValue,
  path: DocumentPath,
  { problems }: OperatorSite,
): number | null {
  if (typeof value !== 'string' || !value.includes('${{')) return checkSchema(schema, value, path, problems)
  const message = `${path.at(-1)} must be a fixed duration such as 10m; for a time that differs between runs, write wait: { until: … }`
  problems.add({ code: 'invalid_value', message, path })
  return null
}

function readPoll(subject: keyof typeof polls, wait: YamlMapping, site: OperatorSite): OperatorWork {
  const { algoName, param } = polls[subject]
  const path = [...site.path, 'wait']
  const others = Object.keys(site.context.algorithms.get(algoName)?.params.properties ?? {}).filter(
    (name) => name !== param,
  )
  refuseUnknownKeys(wait, path, [subject, 'every', ...others], site.problems)
  const every = present(wait, 'every')
  const everyMs = (every && readDuration(interval, every.value, [...path, 'every'], site)) ?? defaultPollMs
  const given = readParamsAt('wait', site)
  const written = given && {
    [param]: given[subject] ?? null,
    ...Object.fromEntries(Object.entries(given).filter(([name]) => others.includes(name))),
  }
  const locate = (steps: DocumentPath): DocumentPath => [...path, ...(steps[0] === param ? [subject] : steps)]
  return { ...applyBuiltin('wait', algoName, { written, locate }, site), wait: { kind: 'poll', everyMs } }
}

function readTime(wait: YamlMapping, site: OperatorSite): OperatorWork {
  const { problems } = site
  const path = [...site.path, 'wait']
  const [until, after] = [present(wait, 'until')?.value, present(wait, 'for')]
  refuseUnknownKeys(wait, path, ['for', 'until', ...(until === undefined ? [] : ['timezone'])], problems)
  const delayMs = (after && readDuration(delay, after.value, [...path, 'for'], site)) ?? 0
  if (until === undefined) return engineWork({ kind: 'time', delayMs }, {}, null)
  const params = { until }
  const templates = templatesIn({ values: { params }, isProse: true, locate: () => [...path, 'until'] }, site)
  if (!mayBeTime(until, templates ?? [], site)) {
    const isClock = typeof until === 'string' && /^\d\d:\d\d(?::\d\d)?$/.test(until)
    const suggestion = isClock ? `'\${{ run.due_date }} ${until}'` : undefined
    const message = `until must be a date and time, such as '2026-01-31 06:00' or '\${{ run.due_date }} 06:00'; got ${show(until)}`
    problems.add({ code: 'invalid_value', message, path: [...path, 'until'], suggestion })
  }
  return engineWork({ kind: 'time', delayMs, ...readTimeZone(wait, site) }, params, templates)
}

/** Only dates and times have a form that is known before a run gives them a value. */
function mayBeTime(
  until: JsonValue,
  templates: readonly Template[],
  { context: { scope } }: OperatorSite,
): boolean {
  if (typeof until !== 'string') return false
  const types = templates.flatMap(placeholdersOf).map((reference) => scope.find(reference)?.type)
  if (types.some((type) => type !== 'date' && type !== 'datetime')) return true
  const { params } = fillTemplates({ params: { until } }, templates, (reference) =>
    standInFor(reference, scope),
  )
  return parseInstant(params.until) !== null
}

/** The wait's own zone takes precedence over that of the schedule, and that over the one at the top of the document. */
function readTimeZone(
  wait: YamlMapping,
  { path, context: { shape }, problems }: OperatorSite,
): { timeZone?: string } {
  const own = present(wait, 'timezone')
  const spec = shape.schedule?.spec
  if (own === undefined && spec !== undefined && 'timezone' in spec && spec.timezone !== 'UTC')
    return { timeZone: spec.timezone }
  if (own === undefined && spec !== undefined && 'cron' in spec) return {}
  const setting = own === undefined ? shape.timezone : { node: own, path: [...path, 'wait', 'timezone'] }
  const timeZone = setting && checkSchema(z.string(), setting.node.value, setting.path, problems)
  if (setting === undefined || typeof timeZone !== 'string') return {}
  const fault = timeZoneProblem(timeZone)
  if (fault !== null)
    problems.add({ code: 'invalid_value', message: `timezone: ${fault}`, path: setting.path })
  return { timeZone }
}

function readApproval(wait: YamlMapping | null, site: OperatorSite): OperatorWork {
  const { context, problems } = site
  const path = [...site.path, 'wait', 'approval']
  if (wait !== null) refuseUnknownKeys(wait, [...site.path, 'wait'], ['approval'], problems)
  const node = wait === null ? undefined : present(wait, 'approval')
  const terms = node === undefined || node.value === true ? null : asMapping(node, path, 'approval', problems)
  if (terms !== null) refuseUnknownKeys(terms, path, ['role', 'notify', 'message'], problems)
  const { role: named = null, notify: targets = null, message: text = null } = terms?.value ?? {}
  const role = checkSchema(decidingRole, named ?? 'editor', [...path, 'role'], problems) ?? 'editor'
  const notify = readTargets(targets ?? [], [...path, 'notify'], context.notifyTargets, problems)
  const message = text === null ? null : checkSchema(question, text, [...path, 'message'], problems)
  const params: JsonObject = message === null ? {} : { message }
  const templates = templatesIn(
    { values: { params }, isProse: true, locate: () => [...path, 'message'] },
    site,
  )
  return engineWork({ kind: 'approval', role, notify }, params, templates)
}
