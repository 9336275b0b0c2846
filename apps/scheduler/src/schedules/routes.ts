import {
  createScheduleBodySchema,
  teamPageQuerySchema,
  patchScheduleBodySchema,
  previewScheduleBodySchema,
  putScheduleBodySchema,
  schedulePageSchema,
  schedulePreviewSchema,
  scheduleSchema,
  type ScheduleView,
} from '@celeriac/contracts'
import type { ScheduleRecord } from '@celeriac/core'
import { isoOf } from '@celeriac/runtime'
import { jsonBody } from '@celeriac/runtime/http'
import {
  dismissMissingIntervals,
  dueAfter,
  describeSchedule,
  loadScheduleViews,
  scheduleView,
  findSchedule,
  scheduleNotFound,
  createSchedule,
  patchSchedule,
  releaseSchedule,
  replaceSchedule,
  type ScheduleDeps,
} from '@celeriac/workflows'
import type { Caller } from '../http/caller.ts'
import { given } from '../http/page-view.ts'
import { defineRoute, type Route, type RouteAnswer } from '../http/route.ts'
import { scheduleParams } from '../http/path-params.ts'
import { withExactTarget } from '../http/exact-parameters.ts'
import type { DeclaredTasks } from './declared-tasks.ts'
import { hideArguments, restoreArguments } from './hidden-arguments.ts'

const exactArguments = { revise: withExactTarget }
const described = (description: string) => ({ description, schema: scheduleSchema })
const created = { ...described('The schedule was created'), location: 'The schedule' }

export interface ScheduleRouteDeps extends ScheduleDeps {
  readonly declaredTasks: DeclaredTasks
  readonly hiddenQueues?: readonly string[]
}

interface Reader {
  readonly caller: Caller | null
}

const present = (view: ScheduleView, reader: Reader, deps: ScheduleRouteDeps): Promise<ScheduleView> =>
  hideArguments(view, reader.caller, deps.declaredTasks)

async function shown(
  schedule: ScheduleRecord,
  reader: Reader,
  deps: ScheduleRouteDeps,
): Promise<RouteAnswer> {
  return { status: 200, body: await present(await describeSchedule(schedule, deps.store), reader, deps) }
}

const createdAnswer = async (
  schedule: ScheduleRecord,
  reader: Reader,
  deps: ScheduleRouteDeps,
): Promise<RouteAnswer> => ({
  ...(await shown(schedule, reader, deps)),
  status: 201,
  headers: { location: `/api/v1/schedules/${encodeURIComponent(schedule.name)}` },
})

export const scheduleRoutes: readonly Route<ScheduleRouteDeps>[] = [
  defineRoute('GET /api/v1/schedules', {
    operationId: 'listSchedules',
    reads: 'filtered',
    summary: 'Lists schedules by name.',
    access: 'viewer',
    showsOwner: ({ name }) => ['schedule', name],
    query: teamPageQuerySchema,
    answers: { 200: { description: 'A page of schedules', schema: schedulePageSchema } },
    async handle({ query, caller }, deps) {
      const { store, declaredTasks, hiddenQueues } = deps
      const page = await store.listSchedules(given(query))
      const viewOf = await loadScheduleViews(page.items, store)
      const items = await Promise.all(page.items.map((each) => present(viewOf(each), { caller }, deps)))
      const declared = query.cursor === undefined ? await declaredTasks.listSchedules(hiddenQueues) : []
      return {
        status: 200,
        body: { items, next_cursor: page.cursor, ...(declared.length > 0 && { declared }) },
      }
    },
  }),
  defineRoute('POST /api/v1/schedules', {
    operationId: 'createSchedule',
    summary: 'Creates a schedule for a DAG or a plain Celery task.',
    description:
      'The first due time is in the future; intervals are counted from now. Only later events count.',
    access: 'editor',
    ownership: 'schedule',
    audit: { action: 'schedule.create', text: 'a schedule was created', target: (_params, { name }) => name },
    body: jsonBody(createScheduleBodySchema, exactArguments),
    answers: { 201: created },
    errors: [
      'CONFLICT_NO_TASK_WORKER',
      'CONFLICT_SCHEDULE_EXISTS',
      'VALIDATION_PARAMETERS_INVALID',
      'VALIDATION_SCHEDULE_INVALID',
      'NOT_FOUND_DATASET',
      'VALIDATION_DATASET_AMBIGUOUS',
    ],
    examples: {
      CreateScheduleBody: {
        name: 'add-hourly',
        when: { every: '1h' },
        target: { task: 'tasks.add', args: [2, 3], queue: 'celery' },
      },
    },
    handle: async ({ body: { name, ...body }, caller }, deps) =>
      createdAnswer(await createSchedule(name, body, deps), { caller }, deps),
  }),
  defineRoute('POST /api/v1/schedules/preview', {
    operationId: 'previewSchedule',
    reads: 'shared',
    summary: 'Previews the next due times without creating a schedule.',
    access: 'viewer',
    ownership: 'unowned',
    audit: 'no_change',
    body: jsonBody(previewScheduleBodySchema, { maxBytes: 262_144 }),
    answers: { 200: { description: 'The next due times', schema: schedulePreviewSchema } },
    examples: {
      PreviewScheduleBody: { when: { cron: '0 2 * * *', timezone: 'Europe/Berlin' }, count: 2 },
      SchedulePreview: { due_at: ['2026-11-22T01:00:00.000Z', '2026-11-23T01:00:00.000Z'] },
    },
    async handle({ body }, { store }) {
      const now = await store.readClock()
      return { status: 200, body: { due_at: dueAfter(now, body.when, body.count).map(isoOf) } }
    },
  }),
  defineRoute('GET /api/v1/schedules/{name}', {
    operationId: 'getSchedule',
    reads: 'schedule',
    summary: 'A schedule with its next due time, or what it waits for.',
    access: 'viewer',
    showsOwner: ({ name }) => ['schedule', name],
    params: scheduleParams,
    answers: { 200: described('The schedule') },
    errors: ['NOT_FOUND_SCHEDULE'],
    handle: async (input, deps) => shown(await findSchedule(input.params.name, deps.store), input, deps),
  }),
  defineRoute('PUT /api/v1/schedules/{name}', {
    operationId: 'putSchedule',
    summary: 'Creates or replaces a schedule.',
    description: 'If `when` is unchanged, intervals keep their starting point.',
    access: 'editor',
    ownership: 'schedule',
    audit: { action: 'schedule.put', text: 'a schedule was created or replaced', target: ({ name }) => name },
    params: scheduleParams,
    body: jsonBody(putScheduleBodySchema, exactArguments),
    answers: { 200: described('The schedule was replaced'), 201: created },
    errors: [
      'CONFLICT_NO_TASK_WORKER',
      'CONFLICT_SCHEDULE_OWNED',
      'VALIDATION_PARAMETERS_INVALID',
      'VALIDATION_SCHEDULE_INVALID',
      'NOT_FOUND_DATASET',
      'VALIDATION_DATASET_AMBIGUOUS',
      'STORE_CONFLICT',
    ],
    async handle({ params: { name }, body, caller }, deps) {
      const known = await deps.store.findSchedule(name)
      if (known === null) return createdAnswer(await createSchedule(name, body, deps), { caller }, deps)
      const target = restoreArguments(body.target, known)
      return shown(await replaceSchedule(known, { ...body, target }, deps), { caller }, deps)
    },
  }),
  defineRoute('PATCH /api/v1/schedules/{name}', {
    operationId: 'patchSchedule',
    summary: 'Updates part of a schedule, for example to enable, disable or reschedule it.',
    description:
      'Times missed while it was disabled are skipped. For a schedule defined in a DAG document, only `enabled` can be changed.',
    access: 'editor',
    ownership: 'schedule',
    audit: {
      action: 'schedule.update',
      text: 'a schedule was changed, enabled or disabled',
      target: ({ name }) => name,
    },
    params: scheduleParams,
    body: jsonBody(patchScheduleBodySchema, exactArguments),
    answers: { 200: described('The updated schedule') },
    errors: [
      'CONFLICT_NO_TASK_WORKER',
      'NOT_FOUND_SCHEDULE',
      'CONFLICT_SCHEDULE_OWNED',
      'VALIDATION_PARAMETERS_INVALID',
      'VALIDATION_SCHEDULE_INVALID',
      'NOT_FOUND_DATASET',
      'VALIDATION_DATASET_AMBIGUOUS',
      'STORE_CONFLICT',
    ],
    examples: { PatchScheduleBody: { enabled: false } },
    async handle({ params: { name }, body, ...reader }, deps) {
      const target = body.target && restoreArguments(body.target, await findSchedule(name, deps.store))
      return shown(await patchSchedule(name, { ...body, ...(target && { target }) }, deps), reader, deps)
    },
  }),
  defineRoute('POST /api/v1/schedules/{name}/release', {
    operationId: 'releaseSchedule',
    summary:
      'Lets a schedule go on without the previous due time, or without the intervals that its sources are missing.',
    description: 'The runs that it waits for must have ended. The next firing starts within a second.',
    access: 'editor',
    ownership: 'schedule',
    audit: {
      action: 'schedule.release',
      text: 'a schedule was released from a due time that had not succeeded',
      target: ({ name }) => name,
    },
    params: scheduleParams,
    answers: { 200: described('The released schedule') },
    errors: ['NOT_FOUND_SCHEDULE', 'CONFLICT_SCHEDULE_NOT_HELD'],
    handle: async (input, deps) => shown(await releaseSchedule(input.params.name, deps.store), input, deps),
  }),
  defineRoute('POST /api/v1/schedules/{name}/dismiss', {
    operationId: 'dismissMissingIntervals',
    summary:
      'Stops reporting the intervals that a schedule has missed so far. A backfill can still run them.',
    access: 'editor',
    ownership: 'schedule',
    audit: {
      action: 'schedule.dismiss',
      text: 'the missing intervals of a schedule were dismissed',
      target: ({ name }) => name,
    },
    params: scheduleParams,
    answers: { 200: described('The schedule') },
    errors: ['NOT_FOUND_SCHEDULE'],
    handle: async ({ params, caller }, deps) =>
      shown(await dismissMissingIntervals(params.name, deps.store), { caller }, deps),
  }),
  defineRoute('DELETE /api/v1/schedules/{name}', {
    operationId: 'deleteSchedule',
    summary: 'Removes a schedule and its history. Work that it started continues.',
    access: 'editor',
    ownership: 'schedule',
    audit: { action: 'schedule.delete', text: 'a schedule was removed', target: ({ name }) => name },
    params: scheduleParams,
    answers: { 200: described('The removed schedule') },
    errors: ['NOT_FOUND_SCHEDULE'],
    async handle({ params, ...reader }, deps) {
      const schedule = await deps.store.deleteSchedule(params.name)
      if (schedule === null) throw scheduleNotFound(params.name)
      return { status: 200, body: await present(scheduleView(schedule), reader, deps) }
    },
  }),
]
