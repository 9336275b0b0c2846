import type { OperatorAttempt, OutgoingMessage } from '@celeriac/core'
import {
  encodeEngineMessage,
  encodeOutcome,
  encodeProgress,
  encodeReturned,
  encodeRevoke,
  encodeRunsWatched,
  encodeStarted,
  encodeTaskMessage,
  encodeWorkerEvent,
  operatorTaskMessage,
  type EngineMessage,
} from '../../src/index.ts'
import type { GoldenMessage } from './golden-messages.ts'

export const runner = { worker: 'worker-1@host', startedAt: 1_700_000_000_000 }
const event = (message: EngineMessage): OutgoingMessage => encodeEngineMessage(message, 'q')
export const attempt: OperatorAttempt = {
  attemptId: 'a1',
  runId: 'r1',
  operatorId: 'o',
  attempt: 2,
  algoName: 'algo_local_pass_through',
  params: { a: [1, { b: null }] },
  inputs: { '0': [{ uri: 'file:///t', type: 'Table' }] },
  outputPrefix: 'file:///o',
  artifactRoot: 'file:///',
  datasets: { '7': { uri: 'file:///d' } },
  softTimeLimitS: 10,
  timeLimitS: 15,
}

/** What this version writes with the fields of the first release. full-messages.ts adds the rest. */
const messages: Readonly<Record<string, OutgoingMessage>> = {
  'run.created': event({ event: 'run.created', run_id: 'r1' }),
  'run.cancel': event({ event: 'run.cancel', run_id: 'r1' }),
  'run.rerun': event({ event: 'run.rerun', run_id: 'r1', from: 'o', only: true, version: 4 }),
  'partition.probe': event({ event: 'partition.probe', partition: 3, sender: 's', mark: 9 }),
  started: encodeStarted('a1', 'q', runner, true),
  progress: encodeProgress('a1', 'q', runner, { current: 1, total: 2, message: 'm' }),
  succeeded: encodeOutcome('a1', 'q', runner, {
    status: 'succeeded',
    result: {
      outputs: { '0': { type: 'Table', uri: 'file:///t', rows: 3 } },
      metrics: { auc: 0.5 },
      compat: [{ old: 1 }],
      deployment: { name: 'm' },
    },
  }),
  failed: encodeOutcome('a1', 'q', runner, {
    status: 'failed',
    retryable: true,
    failure: {
      code: 'TASK_FAILED',
      message: 'no',
      details: { line: 1 },
      excType: 'ValueError',
      traceback: 'Traceback',
    },
  }),
  revoked: encodeOutcome('a1', 'q', runner, { status: 'revoked', reason: 'revoked' }),
  'operator task': encodeTaskMessage(
    operatorTaskMessage(attempt, { replyTo: 'q', origin: 's' }),
    'celeriac.local',
  ),
  'worker heartbeat': encodeWorkerEvent(
    'celeryev',
    {
      type: 'worker-heartbeat',
      hostname: 'worker-1@host',
      timestamp: 0,
      pid: 7,
      freq: 1,
      active: 1,
      processed: 2,
      sw_ident: 'celeriac',
      sw_ver: '0.1.0',
      queues: ['celeriac.local'],
      concurrency: 2,
      slots: { local: { busy: 1, free: 1 } },
      leases: ['a1'],
      handed_over: ['a1'],
      lease_runs: ['r1'],
    },
    1_700_000_000_000,
  ),
  revoke: encodeRevoke('celery.pidbox', ['a1']),
  returned: encodeReturned('a1', 'q', runner),
  'runs watched': encodeRunsWatched('celeriac.live', ['r1']),
}

export const asGolden = (outgoing: typeof messages): Readonly<Record<string, GoldenMessage>> =>
  Object.fromEntries(
    Object.entries(outgoing).map(([name, { body, ...properties }]) => {
      const message = { ...properties, body: JSON.parse(new TextDecoder().decode(body)) as unknown }
      // As JSON: without what is undefined.
      return [name, JSON.parse(JSON.stringify(message)) as GoldenMessage]
    }),
  )

export const written = asGolden(messages)
