import type { BrokerRole, WorkersQuery, WorkerSummaryView } from '@celeriac/contracts'
import { AppError } from '@celeriac/core'
import type { WorkerInfo } from '@celeriac/engine'
import { z } from 'zod'

interface ListedWorker {
  readonly worker: WorkerInfo
  readonly role: BrokerRole
}

type Totals = Omit<WorkerSummaryView, 'groups' | 'group_count'>

/** A cursor holds the place of the last worker, so that pages do not shift when others join or leave. */
const placeSchema = z.object({
  sort: z.string(),
  alive: z.boolean(),
  count: z.number(),
  name: z.string(),
  role: z.string(),
})
type Place = z.output<typeof placeSchema>

const mostGroups = 50

const stateOf = ({ alive, isSetAside, paused }: WorkerInfo): NonNullable<WorkersQuery['state']> =>
  !alive ? 'silent' : isSetAside === true ? 'set_aside' : paused === undefined ? 'online' : 'paused'
const hostOf = ({ name, offer }: WorkerInfo): string => offer?.host ?? name.slice(name.lastIndexOf('@') + 1)
const labelsOf = ({ offer }: WorkerInfo): string[] =>
  Object.entries(offer?.capacity?.labels ?? {}).map(([name, value]) => `${name}=${value}`)

const groupNames: Record<NonNullable<WorkersQuery['group_by']>, (worker: WorkerInfo) => string> = {
  queues: ({ name, queues }) =>
    queues
      .filter((queue) => !queue.endsWith(`celeriac.worker.${name}`))
      .toSorted()
      .join(' '),
  host: hostOf,
  zone: ({ offer }) => offer?.zone ?? '',
  labels: (worker) => labelsOf(worker).toSorted().join(','),
  software: ({ software }) => software ?? '',
}

/** Filters the workers, sums them up and cuts out one page. @throws AppError VALIDATION_BODY_INVALID */
export function selectWorkers(
  known: readonly ListedWorker[],
  query: WorkersQuery,
): { page: ListedWorker[]; summary: WorkerSummaryView; next_cursor: string | null } {
  const { sort = 'name', limit = Infinity, cursor, group_by: groupBy = 'queues' } = query
  const after = cursor === undefined ? null : readCursor(cursor, sort)
  const matching = known.filter(({ worker }) => matches(worker, query))
  const collator = new Intl.Collator('en', { numeric: true })
  // The collator takes `w1` and `w01` for equal.
  const compare = (a: Place, b: Place): number =>
    Number(b.alive) - Number(a.alive) ||
    (sort.startsWith('-') ? -1 : 1) * (a.count - b.count || collator.compare(a.name, b.name)) ||
    Number(a.name > b.name) - Number(a.name < b.name) ||
    collator.compare(a.role, b.role)
  const rest = (limit === 0 ? [] : matching)
    .map((listed) => ({ listed, place: placeOf(listed, sort) }))
    .filter(({ place }) => after === null || compare(place, after) > 0)
    .toSorted((a, b) => compare(a.place, b.place))
  const last = rest.length > limit ? rest[limit - 1] : undefined
  return {
    page: rest.slice(0, limit).map(({ listed }) => listed),
    summary: summarize(matching, groupNames[groupBy]),
    next_cursor: last === undefined ? null : Buffer.from(JSON.stringify(last.place)).toString('base64url'),
  }
}

function matches(worker: WorkerInfo, { search, state, queue, host, label }: WorkersQuery): boolean {
  if (state !== undefined && stateOf(worker) !== state) return false
  if (queue !== undefined && !worker.queues.includes(queue)) return false
  if (host !== undefined && hostOf(worker) !== host) return false
  if (label !== undefined && !labelsOf(worker).some((each) => each === label || each.startsWith(`${label}=`)))
    return false
  const part = search?.trim().toLowerCase()
  const texts = [worker.name, worker.software ?? '', ...worker.queues]
  return part === undefined || texts.some((text) => text.toLowerCase().includes(part))
}

function placeOf({ worker, role }: ListedWorker, sort: string): Place {
  const count = sort.endsWith('active') ? worker.active : sort.endsWith('processed') ? worker.processed : 0
  return { sort, alive: worker.alive, count: count ?? -1, name: worker.name, role }
}

function readCursor(cursor: string, sort: string): Place {
  try {
    return placeSchema
      .extend({ sort: z.literal(sort) })
      .parse(JSON.parse(Buffer.from(cursor, 'base64url').toString()))
  } catch {
    throw new AppError(
      'VALIDATION_BODY_INVALID',
      'the cursor does not belong to this list and order; start without it',
    )
  }
}

function summarize(
  listed: readonly ListedWorker[],
  nameOf: (worker: WorkerInfo) => string,
): WorkerSummaryView {
  const zero = { workers: 0, paused: 0, set_aside: 0, silent: 0, active: 0, concurrency: 0, processed: 0 }
  const all = { ...zero }
  const groups = new Map<string, Totals & { name: string }>()
  for (const { worker } of listed) {
    const name = nameOf(worker)
    const group = groups.get(name) ?? { name, ...zero }
    groups.set(name, group)
    for (const totals of [all, group]) addWorker(totals, worker)
  }
  const countOut = (totals: Totals): number => totals.paused + totals.set_aside + totals.silent
  const ordered = [...groups.values()].toSorted((a, b) => countOut(b) - countOut(a) || b.workers - a.workers)
  return { ...all, groups: ordered.slice(0, mostGroups), group_count: groups.size }
}

function addWorker(totals: Totals, worker: WorkerInfo): void {
  const state = stateOf(worker)
  if (state !== 'online') totals[state] += 1
  if (state === 'silent') return
  totals.workers += 1
  for (const field of ['active', 'concurrency', 'processed'] as const) totals[field] += worker[field] ?? 0
}
