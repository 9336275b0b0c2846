import {
  createScheduleBodySchema,
  pageQuerySchema,
  patchScheduleBodySchema,
  previewScheduleBodySchema,
  putScheduleBodySchema,
  schedulePageSchema,
  schedulePreviewSchema,
  scheduleSchema,
  type PatchScheduleBody,
  type ScheduleTargetView,
} from '@celeriac/contracts'
import {
  AppError,
  type Instant,
  type ScheduleRecord,
  type ScheduleSettings,
  type Store,
} from '@celeriac/core'
import { storedScheduleSpecSchema, type AlgorithmCatalog } from '@celeriac/dag'
import { isoOf } from '@celeriac/runtime'
import { jsonBody } from '@celeriac/runtime/http'
import {
  checkValues,
  changedSettings,
  inputOf,
  dueAfter,
  settingsAt,
  scheduleView,
  targetOf,
  findSchedule,
  scheduleNotFound,
} from '@celeriac/workflows'
import { given, pageView } from '../http/page-view.ts'
import { defineRoute, type Route } from '../http/route.ts'
import { scheduleParams } from '../http/path-params.ts'

const described = (description: string) => ({ description, schema: scheduleSchema })
const created = { ...described('The schedule was created'), location: 'The schedule' }
const placeOf = (name: string) => ({ location: `/api/v1/schedules/${encodeURIComponent(name)}` })

export interface ScheduleDeps {
  readonly store: Store
  readonly algorithms: AlgorithmCatalog
}

export const scheduleRoutes: readonly Route<ScheduleDeps>[] = [
  defineRoute({
    method: 'get',
    path: '/api/v1/schedules',
    operationId: 'listSchedules',
    tag: 'schedules',
    summary: 'Lists schedules by name.',
    access: 'viewer',
    query: pageQuerySchema,
    answers: { 200: { description: 'A page of schedules', schema: schedulePageSchema } },
    errors: [],
    async handle({ query }, { store }) {
      const page = await store.listSchedules(given(query))
      const failed = await store.findFailedFirings(page.items.map(({ id }) => id))
      return {
        status: 200,
        body: pageView(page, (schedule) => scheduleView(schedule, failed.get(schedule.id))),
      }
    },
  }),
  defineRoute({
    method: 'post',
    path: '/api/v1/schedules',
    operationId: 'createSchedule',
    tag: 'schedules',
    summary: 'Creates a schedule for a DAG or a plain Celery task.',
    description: 'The first due time is in the future; intervals are counted from now.',
    access: 'editor',
    audit: { action: 'schedule.create', target: (_params, { name }) => name },
    body: jsonBody(createScheduleBodySchema),
    answers: { 201: created },
    errors: ['CONFLICT_SCHEDULE_EXISTS', 'VALIDATION_PARAMETERS_INVALID', 'VALIDATION_SCHEDULE_INVALID'],
    async handle({ body: { name, when, target, ...input } }, { store, algorithms }) {
      await requireValues(target, store, algorithms)
      const settings = requireDue(settingsAt(await store.readClock(), when, input))
      const schedule = await store.createSchedule({ ...settings, name, target: targetOf(target) })
      return { status: 201, headers: placeOf(name), body: scheduleView(schedule) }
    },
  }),
  defineRoute({
    method: 'post',
    path: '/api/v1/schedules/preview',
    operationId: 'previewSchedule',
    tag: 'schedules',
    summary: 'Previews the next due times without creating a schedule.',
    access: 'viewer',
    body: jsonBody(previewScheduleBodySchema, { maxBytes: 262_144 }),
    answers: { 200: { description: 'The next due times', schema: schedulePreviewSchema } },
    errors: [],
    async handle({ body }, { store }) {
      const now = await store.readClock()
      return { status: 200, body: { due_at: dueAfter(now, body.when, body.count).map(isoOf) } }
    },
  }),
  defineRoute({
    method: 'get',
    path: '/api/v1/schedules/{name}',
    operationId: 'getSchedule',
    tag: 'schedules',
    summary: 'A schedule with its next due time.',
    access: 'viewer',
    params: scheduleParams,
    answers: { 200: described('The schedule') },
    errors: ['NOT_FOUND_SCHEDULE'],
    async handle({ params }, { store }) {
      const schedule = await findSchedule(params.name, store)
      const failed = await store.findFailedFirings([schedule.id])
      return { status: 200, body: scheduleView(schedule, failed.get(schedule.id)) }
    },
  }),
  defineRoute({
    method: 'put',
    path: '/api/v1/schedules/{name}',
    operationId: 'putSchedule',
    tag: 'schedules',
    summary: 'Creates or replaces a schedule.',
    description: 'If `when` is unchanged, intervals keep their starting point.',
    access: 'editor',
    audit: { action: 'schedule.put', target: ({ name }) => name },
    params: scheduleParams,
    body: jsonBody(putScheduleBodySchema),
    answers: { 200: described('The schedule was replaced'), 201: created },
    errors: [
      'CONFLICT_SCHEDULE_OWNED',
      'VALIDATION_PARAMETERS_INVALID',
      'VALIDATION_SCHEDULE_INVALID',
      'STORE_CONFLICT',
    ],
    async handle({ params: { name }, body: { when, target, ...input } }, { store, algorithms }) {
      await requireValues(target, store, algorithms)
      const known = await store.findSchedule(name)
      if (known === null) {
        const settings = requireDue(settingsAt(await store.readClock(), when, input))
        const schedule = await store.createSchedule({ ...settings, name, target: targetOf(target) })
        return { status: 201, headers: placeOf(name), body: scheduleView(schedule) }
      }
      requireOwn(known)
      const schedule = await change(known, store, (before, now) => ({
        settings: requireDue(changedSettings(before, now, when, input)),
        target: targetOf(target),
      }))
      return { status: 200, body: scheduleView(schedule) }
    },
  }),
  defineRoute({
    method: 'patch',
    path: '/api/v1/schedules/{name}',
    operationId: 'patchSchedule',
    tag: 'schedules',
    summary: 'Updates part of a schedule, for example to enable, disable or reschedule it.',
    description:
      'Times missed while it was disabled are skipped. For a schedule defined in a DAG document, only `enabled` can be changed.',
    access: 'editor',
    audit: { action: 'schedule.update', target: ({ name }) => name },
    params: scheduleParams,
    body: jsonBody(patchScheduleBodySchema),
    answers: { 200: described('The updated schedule') },
    errors: [
      'NOT_FOUND_SCHEDULE',
      'CONFLICT_SCHEDULE_OWNED',
      'VALIDATION_PARAMETERS_INVALID',
      'VALIDATION_SCHEDULE_INVALID',
      'STORE_CONFLICT',
    ],
    async handle({ params, body }, { store, algorithms }) {
      const known = await findSchedule(params.name, store)
      if (Object.keys(body).some((key) => key !== 'enabled')) requireOwn(known)
      if (body.target !== undefined) await requireValues(body.target, store, algorithms)
      const schedule = await change(known, store, (before, now) => patched(before, now, body))
      return { status: 200, body: scheduleView(schedule) }
    },
  }),
  defineRoute({
    method: 'delete',
    path: '/api/v1/schedules/{name}',
    operationId: 'deleteSchedule',
    tag: 'schedules',
    summary: 'Removes a schedule and its history. Work that it started continues.',
    access: 'editor',
    audit: { action: 'schedule.delete', target: ({ name }) => name },
    params: scheduleParams,
    answers: { 200: described('The removed schedule') },
    errors: ['NOT_FOUND_SCHEDULE'],
    async handle({ params }, { store }) {
      const schedule = await store.deleteSchedule(params.name)
      if (schedule === null) throw scheduleNotFound(params.name)
      return { status: 200, body: scheduleView(schedule) }
    },
  }),
]

type Change = Pick<Parameters<Store['updateSchedule']>[0], 'settings' | 'target'>

/** Edits that meet are carried out one after the other. Throws NOT_FOUND_SCHEDULE, STORE_CONFLICT. */
async function change(
  known: ScheduleRecord,
  store: Store,
  changeOf: (before: ScheduleRecord, now: Instant) => Change,
): Promise<ScheduleRecord> {
  let before = known
  for (let tries = 0; tries < mostTries; tries += 1) {
    const { id, version: fromVersion } = before
    const after = await store.updateSchedule({
      id,
      fromVersion,
      ...changeOf(before, await store.readClock()),
    })
    if (after !== null) return after
    before = await findSchedule(known.name, store)
  }
  throw new AppError('STORE_CONFLICT', 'the schedule is being changed concurrently; try again', {
    details: { schedule: known.name },
  })
}

const mostTries = 5

function patched(
  before: ScheduleRecord,
  now: Instant,
  { when, target, ...settings }: PatchScheduleBody,
): Change {
  const given = Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined))
  const input = { ...inputOf(before), ...given }
  const spec = when ?? readSpec(before)
  const after = changedSettings(before, now, spec, input)
  return {
    settings: after.isEnabled ? requireDue(after) : after,
    target: target === undefined ? before.target : targetOf(target),
  }
}

/** Times that an earlier version could read, and this one cannot, have to be given anew. */
function readSpec({ name, spec }: ScheduleRecord) {
  const known = storedScheduleSpecSchema.safeParse(spec)
  if (known.success) return known.data
  throw new AppError('VALIDATION_SCHEDULE_INVALID', 'the times of the schedule cannot be read; give `when`', {
    details: { schedule: name },
  })
}

/** A wrong value is better told at once than at night. The DAG itself may still be registered later. */
async function requireValues(
  target: ScheduleTargetView,
  store: Store,
  algorithms: AlgorithmCatalog,
): Promise<void> {
  if (!('dag' in target)) return
  const { dag: idOrName, version, parameters = {} } = target
  const dag = await store.findDagVersion({ idOrName, ...(version === null ? {} : { version }) })
  if (dag !== null) checkValues(dag, parameters, algorithms)
}

/** An entry that never fires is a mistake. Throws VALIDATION_SCHEDULE_INVALID. */
function requireDue(settings: ScheduleSettings): ScheduleSettings {
  if (settings.nextDueAt !== null) return settings
  throw new AppError('VALIDATION_SCHEDULE_INVALID', 'the schedule never comes due; see `when` and `end_at`')
}

/** Throws CONFLICT_SCHEDULE_OWNED. */
function requireOwn({ name, ownerDagId }: ScheduleRecord): void {
  if (ownerDagId === null) return
  throw new AppError('CONFLICT_SCHEDULE_OWNED', 'the schedule belongs to a DAG document; change it there', {
    details: { schedule: name, dag_id: ownerDagId },
  })
}
