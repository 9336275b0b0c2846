/** Released clients reject a whole answer over an unknown operator state, so they see `waiting` as `running`. */
import { apiRevisionHeader, type RunEventView, type RunView } from '@celeriac/contracts'
import type { ItemCounts, OperatorTaskState } from '@celeriac/core'
import type { IncomingHttpHeaders } from 'node:http'
import { z } from 'zod'
import type { HeaderSpec } from './route.ts'

export const revisionHeader: HeaderSpec = {
  [apiRevisionHeader]: {
    description:
      'Send 2 if you know the operator state `waiting` and the notification event `approval`. Otherwise the first is reported as `running`, and the second is left out.',
    schema: z.string(),
  },
}

export const isCurrentClient = (headers: IncomingHttpHeaders): boolean =>
  Number(headers[apiRevisionHeader]) >= 2

export const operatorFor = <T extends { readonly state: OperatorTaskState }>(
  headers: IncomingHttpHeaders,
  operator: T,
): T =>
  operator.state === 'waiting' && !isCurrentClient(headers) ? { ...operator, state: 'running' } : operator

export const runFor = (headers: IncomingHttpHeaders, run: RunView): RunView => ({
  ...run,
  operators: run.operators.map((operator) => operatorFor(headers, operator)),
})

export function countsFor(headers: IncomingHttpHeaders, counts: ItemCounts): ItemCounts {
  const { waiting, ...known } = counts
  if (waiting === undefined || isCurrentClient(headers)) return counts
  return { ...known, running: (known.running ?? 0) + waiting }
}

export async function* eventsFor(
  headers: IncomingHttpHeaders,
  events: AsyncIterable<RunEventView | 'heartbeat'>,
): AsyncGenerator<RunEventView | 'heartbeat'> {
  for await (const each of events) {
    if (each === 'heartbeat' || each.event === 'run' || each.event === 'end') yield each
    else if (each.event === 'snapshot') yield { ...each, data: runFor(headers, each.data) }
    else yield { ...each, data: operatorFor(headers, each.data) }
  }
}
