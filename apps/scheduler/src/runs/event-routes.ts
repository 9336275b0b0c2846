import { runEventData } from '@celeriac/contracts'
import type { Store, Clock } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { runNotFound, runView, hasSeenEnd, parseEventId, runEvents, type LiveFeed } from '@celeriac/workflows'
import { z } from 'zod'
import { eventStreamAnswer } from '../http/event-stream.ts'
import { quotedFor } from '../dags/viewer-secrets.ts'
import { defineRoute, type Route } from '../http/route.ts'
import { requireRunId } from './operator-task.ts'
import { runParams } from '../http/path-params.ts'

export interface RunEventDeps {
  readonly store: Store
  readonly live: Pick<LiveFeed, 'watch'>
  readonly clock: Clock
  readonly logger: Logger
}

export const runEventRoutes: readonly Route<RunEventDeps>[] = [
  defineRoute('GET /api/v1/runs/{id}/events', {
    operationId: 'watchRun',
    reads: 'run',
    summary: "Streams a run's progress as Server-Sent Events.",
    description: [
      'First `snapshot`, the run as `GET /api/v1/runs/{id}` shows it; then `operator` and `run` for what changes, each',
      'with the present state and not the difference; last `end`, when the run is final, and the connection closes.',
      'A client that reads slowly gets the latest state of each operator, not all states between; one that reads nothing',
      'for 30 seconds is disconnected. A comment is sent at least every 15 seconds.',
      '',
      'Reconnect with `Last-Event-ID`: the response begins with a new snapshot, whose id is newer than any before. After',
      '`end`, the response is 204, which tells a browser to stop, unless the run was rerun meanwhile. Any scheduler',
      'streams any run.',
    ].join('\n'),
    access: 'viewer',
    params: runParams,
    headers: {
      'Last-Event-ID': {
        description: 'Id of the last event received for this run. Any other value is ignored.',
        schema: z.string(),
      },
    },
    answers: {
      200: {
        description: 'The events, until the run is final',
        contentType: 'text/event-stream',
        events: runEventData,
      },
      204: { description: 'The client has seen the end of the run already' },
    },
    errors: ['NOT_FOUND_RUN', 'STREAM_LIMIT', 'BROKER_UNAVAILABLE'],
    async handle({ params, headers, signal, caller }, { store, live, clock, logger }) {
      requireRunId(params.id)
      const lastEventId = parseEventId(headers['last-event-id']?.toString())
      // Before the run is read, so that no change falls between.
      const inbox = live.watch(params.id, signal)
      const [record, attempts] = await Promise.all([
        store.findRunOutline(params.id),
        store.listTaskAttempts({ runId: params.id }),
      ])
      if (record === null) throw runNotFound(params.id)
      if (hasSeenEnd(record, lastEventId)) return { status: 204 }
      const events = runEvents(
        { inbox, record, view: quotedFor(caller, runView(record, attempts)), lastEventId },
        { findRun: (id) => store.findRunOutline(id), clock, logger },
      )
      return eventStreamAnswer(events)
    },
  }),
]
