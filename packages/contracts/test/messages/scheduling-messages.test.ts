import { expect, test } from 'vitest'
import {
  assignmentTermsOf,
  decodeEngineMessage,
  decodePoolReport,
  decodeResultMessage,
  decodeTaskMessage,
  decodeWorkerEvent,
  encodeAssignment,
  encodeEngineMessage,
  encodeOutcome,
  encodePoolReport,
  encodeTaskMessage,
  encodeWorkerEvent,
  operatorAttemptOf,
  operatorTaskMessage,
} from '../../src/index.ts'
import { deliveryOf, golden } from './golden-messages.ts'
import { asGolden, attempt as plainAttempt, runner } from './written-messages.ts'

const attempt = {
  ...plainAttempt,
  context: {
    parameters: { region: 'eu' },
    due_at: '2026-01-31T01:00:00.000Z',
    due_date: '2026-01-31',
    interval_start: '2026-01-30T01:00:00.000Z',
    interval_end: '2026-01-31T01:00:00.000Z',
    interval_date: '2026-01-30',
  },
  cache: { dag: 'd1', refresh: false },
  resources: { milliCpu: 500, memoryMib: 256, gpu: 1, labels: { disk: 'ssd' } },
}
const terms = { id: 'as1', executor: 'local', wait_ms: 300 }
const created = { event: 'run.created', run_id: 'r1', partition: 11 } as const
const held = { worker: runner.worker, host: 'host', zone: 'a', bytes: 9 }
const result = {
  outputs: { '0': { type: 'Table', uri: 'file:///t', held } },
  metrics: {},
  compat: [],
  reuse: { kind: 'miss', run: 'r0', changes: [{ field: 'params.a', was: '1', is: '2' }] },
} as const
const capacity = { milli_cpu: 2_000, memory_mib: 1_024, gpu: 1, labels: { disk: 'ssd' } }
const heartbeat = {
  type: 'worker-heartbeat' as const,
  hostname: runner.worker,
  timestamp: 1_700_000_000,
  freq: 10,
  paused: 'the disk is full',
  offer: {
    host: 'host',
    zone: 'a',
    capacity,
    room: capacity,
    slots: { local: { all: 2, free: 1 } },
    attempts: ['a1'],
    declined: ['as0'],
  },
}
const claims = [{ runId: 'r1', rank: 5, running: 2, waiting: 3 }]
const report = {
  name: 's',
  partitions: [0, 11],
  demands: [
    {
      executor: 'local',
      pool: 'production',
      kind: null,
      running: 2,
      started: 1,
      blocked: 1,
      waiting: 3,
      claims,
    },
  ],
  leads: [['production', 1] as const],
  paces: [{ executor: 'local', ended: 4, short: ['a'], brief: ['a', 'b'], waiting: ['b'] }],
}
const read = (name: string) => deliveryOf(golden('scheduling')[name]!)

test('a forced cancel, a decision and a skip are written and read as in the golden messages', () => {
  const about = { run_id: 'r1', ordinal: 2, attempt: 1, by: 'risk' }
  const events = [
    { event: 'run.force_cancel', run_id: 'r1' },
    { event: 'operator.decide', ...about, approved: true, comment: 'fine' },
    { event: 'operator.skip', ...about, queued: true },
  ] as const
  const messages = Object.fromEntries(events.map((each) => [each.event, encodeEngineMessage(each, 'q')]))
  expect(asGolden(messages)).toEqual(golden('decisions'))
  expect(Object.values(golden('decisions')).map((each) => decodeEngineMessage(deliveryOf(each)))).toEqual(
    events,
  )
})

test('what pools, placement, run context and cache add is written as in the golden messages', () => {
  const task = encodeTaskMessage(
    operatorTaskMessage(attempt, { replyTo: 'q', origin: 's' }),
    'celeriac.local',
  )
  const written = asGolden({
    assignment: encodeAssignment(task, 'celeriac.worker.worker-1@host', terms),
    'run.created': encodeEngineMessage(created, 'q'),
    succeeded: encodeOutcome('a1', 'q', runner, { status: 'succeeded', result }),
    'worker heartbeat': encodeWorkerEvent('celeryev', heartbeat, 1_700_000_000_000),
    'pool report': encodePoolReport('celeriac.live', report),
  })
  expect(written).toEqual(golden('scheduling'))
})

test('a rerun that has to wait for admission is written and read as in the golden message', () => {
  const rerun = { event: 'run.rerun', run_id: 'r1', from: 'o', only: true, version: 4, queued: true } as const
  expect(asGolden({ 'run.rerun': encodeEngineMessage(rerun, 'q') })).toEqual(golden('queued-rerun'))
  expect(decodeEngineMessage(deliveryOf(golden('queued-rerun')['run.rerun']!))).toEqual(rerun)
})

test('what pools, placement, run context and cache add is read whole', () => {
  expect(operatorAttemptOf(decodeTaskMessage(read('assignment')))).toEqual(attempt)
  expect(assignmentTermsOf(read('assignment'))).toEqual(terms)
  expect(decodeEngineMessage(read('run.created'))).toEqual(created)
  expect(decodeResultMessage(read('succeeded')).event).toMatchObject({ result })
  expect(decodeWorkerEvent(read('worker heartbeat'))).toMatchObject(heartbeat)
  expect(decodePoolReport(read('pool report'))).toEqual(report)
})

test('the ports for views and the workers that read them are written and read as in the golden messages', () => {
  const allowed = { ...plainAttempt, viewPorts: [0, 1] }
  const event = {
    type: 'worker-heartbeat',
    hostname: 'worker-1@host',
    timestamp: 1_700_000_000,
    reads_views: true,
  } as const
  const written = asGolden({
    task: encodeTaskMessage(operatorTaskMessage(allowed, { replyTo: 'q', origin: 's' }), 'celeriac.local'),
    heartbeat: encodeWorkerEvent('celeryev', event, 1_700_000_000_000),
  })
  const stored = golden('views')
  expect(written).toEqual(stored)
  expect(operatorAttemptOf(decodeTaskMessage(deliveryOf(stored['task']!)))).toEqual(allowed)
  expect(decodeWorkerEvent(deliveryOf(stored['heartbeat']!))).toMatchObject(event)
})

test('the names of connections are written and read as in the golden messages, and their secrets never', () => {
  const named = { ...plainAttempt, connectionNames: ['shop'] }
  const task = operatorTaskMessage(
    { ...named, connections: { shop: 'secret' } },
    { replyTo: 'q', origin: 's' },
  )
  const event = { ...heartbeat, offer: { ...heartbeat.offer, connections: { shop: 'postgresql' } } }
  const written = asGolden({
    task: encodeTaskMessage(task, 'celeriac.local'),
    heartbeat: encodeWorkerEvent('celeryev', event, 1_700_000_000_000),
  })
  const stored = golden('connections')
  expect(written).toEqual(stored)
  expect(operatorAttemptOf(decodeTaskMessage(deliveryOf(stored['task']!)))).toEqual(named)
  expect(decodeWorkerEvent(deliveryOf(stored['heartbeat']!))).toMatchObject(event)
})
