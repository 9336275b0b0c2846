import * as contracts from '../../src/index.ts'
import { attempt, runner } from './written-messages.ts'

const command = (name, method, request, reply) => ({
  [`${name} request`]: {
    ...contracts.encodeHeartbeatRequest('celery.pidbox'),
    body: contracts.encodeJson({
      method,
      arguments: request,
      destination: [runner.worker],
      ticket: 't1',
      reply_to: { exchange: 'reply.celery.pidbox', routing_key: 'q' },
    }),
  },
  [`${name} reply`]: contracts.encodeControlReply(
    { exchange: 'reply.celery.pidbox', routingKey: 'q' },
    't1',
    runner.worker,
    reply,
  ),
})

/** The control commands of full-messages.ts, each with its reply. */
export const writeCommands = (context: object) => ({
  ...command(
    'materialize',
    contracts.materializeCommand,
    { uri: 'file:///t', artifact_root: 'file:///', wait_s: 5 },
    { state: 'failed', code: 'TASK_FAILED', message: 'no' },
  ),
  ...command(
    'table query',
    contracts.tableQueryCommand,
    {
      source: { uri: 'file:///t', dataset: { uri: 'file:///d', format: 'csv' } },
      query: { kind: 'rows', offset: 0, limit: 1, sort: [{ column: 'a' }] },
      artifact_root: 'file:///',
      wait_s: 5,
    },
    { state: 'done', answer: '{}' },
  ),
  ...command(
    'table export',
    contracts.tableQueryCommand,
    {
      source: { uri: 'file:///t' },
      query: { kind: 'export', format: 'xlsx', target: 'file:///e' },
      artifact_root: 'file:///',
      wait_s: 5,
    },
    { state: 'working' },
  ),
  ...command(
    'table chart',
    contracts.tableQueryCommand,
    { source: { uri: 'file:///t' }, query: { kind: 'chart' }, artifact_root: 'file:///', wait_s: 5 },
    { state: 'failed', code: 'TASK_FAILED', message: 'no' },
  ),
  ...command(
    'connection check',
    contracts.checkConnectionsCommand,
    { names: ['shop'], teams: ['risk'], timeout_s: 5 },
    [{ name: 'shop', ok: true, message: 'm' }],
  ),
  ...command('import check', contracts.checkImportsCommand, { names: ['a', 'b'] }, { names: ['b'] }),
  ...command(
    'preview',
    contracts.previewCommand,
    {
      id: 'v1',
      plan: { operators: [{ id: 'o' }] },
      context,
      datasets: attempt.datasets,
      artifact_root: 'file:///',
      rows: 10,
      runs_code: true,
      team: 'risk',
      isolated: true,
      timeout_s: 5,
    },
    {
      operators: [
        {
          id: 'o',
          skipped: 'doubtful',
          failure: {
            message: 'no',
            is_real: false,
            places: [
              {
                path: ['columns', 0],
                is_key: true,
                message: 'm',
                word: 'b',
                occurrence: 1,
                position: { line: 1, column: 2 },
                suggestion: 'a',
              },
            ],
          },
          outputs: [
            {
              port: 0,
              type: 'Table',
              table: {
                columns: [{ name: 'a', type: 'string', nulls: 0, values: ['a'] }],
                is_exact: true,
                is_sample: true,
                may_lack_matches: true,
                row_count: 1,
                rows: [['x']],
              },
            },
          ],
        },
      ],
    },
  ),
  ...command('set aside', contracts.setAsideCommand, { for_ms: 60_000, reason: 'it fails' }, null),
  ...command('renew lock', contracts.renewLockCommand, { attempt_id: 'a1', for_ms: 10_000 }, null),
  ...command('worker pause', 'read_worker_pause', { key: 'host a' }, { is_paused: true }),
})
