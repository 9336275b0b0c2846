import * as api from '@celeriac/contracts'
import type { JsonObject } from '@celeriac/core'
import { listWorkerPauses, pauseWorkers, resumeWorkers, type Fleet } from '@celeriac/fleet'
import { jsonBody } from '@celeriac/runtime/http'
import { known } from '../accounts/routes/auth.ts'
import { nameOf } from '../http/caller.ts'
import { defineRoute, ok, type Route } from '../http/route.ts'

const exampleTarget = { kind: 'host', name: 'node-7' }
const examplePause = { ...exampleTarget, reason: 'Its disk is being replaced.' }
const answers = { 200: { description: 'The answers of the workers', schema: api.workerPauseChangeSchema } }

function describeChange(answer: object): JsonObject {
  const { kind, reason = null, paused, resumed } = answer as api.WorkerPauseChangeView
  return { kind, reason, paused, resumed }
}

export const pauseRoutes: readonly Route<{ readonly fleet: Fleet }>[] = [
  defineRoute('GET /api/v1/worker-pauses', {
    operationId: 'listWorkerPauses',
    reads: 'shared',
    summary: 'Lists the workers, hosts and labels that are paused.',
    access: 'viewer',
    answers: { 200: { description: 'All pauses', schema: api.workerPauseListSchema } },
    examples: {
      WorkerPauseList: {
        items: [{ ...examplePause, paused_by: 'on-call', paused_at: '2026-11-21T02:50:01.210Z' }],
      },
    },
    handle: (_input, { fleet }) => ok(listWorkerPauses(fleet)),
  }),
  defineRoute('POST /api/v1/worker-pauses', {
    operationId: 'pauseWorkers',
    summary:
      'Pauses a worker, host or label until it is resumed, also across restarts. Running work finishes.',
    access: 'admin',
    ownership: 'admin',
    audit: {
      action: 'worker.pause',
      text: 'a worker, host or label was paused',
      target: (_params, { name }) => name,
      details: describeChange,
    },
    body: jsonBody(api.pauseWorkersBodySchema),
    answers,
    errors: ['BROKER_UNAVAILABLE'],
    examples: {
      PauseWorkersBody: examplePause,
      WorkerPauseChange: { ...examplePause, paused: 2, resumed: 0, unanswered: [] },
    },
    handle: ({ body, caller }, { fleet }) => ok(pauseWorkers(body, nameOf(known(caller)), fleet)),
  }),
  defineRoute('POST /api/v1/worker-pauses/resume', {
    operationId: 'resumeWorkers',
    summary: 'Ends the pause of a worker, host or label, and calls back its workers that are set aside.',
    access: 'admin',
    ownership: 'admin',
    audit: {
      action: 'worker.resume',
      text: 'a worker, host or label was resumed',
      target: (_params, { name }) => name,
      details: describeChange,
    },
    body: jsonBody(api.resumeWorkersBodySchema),
    answers,
    errors: ['NOT_FOUND_PAUSE', 'BROKER_UNAVAILABLE'],
    examples: { ResumeWorkersBody: exampleTarget },
    handle: ({ body }, { fleet }) => ok(resumeWorkers(body, fleet)),
  }),
]
