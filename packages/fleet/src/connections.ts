import type { Topology } from '@celeriac/broker'
import {
  checkConnectionsCommand,
  connectionCheckMarginS,
  connectionCheckReplySchema,
  type ConnectionCheckView,
  type ConnectionView,
} from '@celeriac/contracts'
import { AppError, type Broker, type Clock } from '@celeriac/core'
import { nearestName } from '@celeriac/dag/names'
import type { WorkerInfo } from '@celeriac/engine'
import { ControlRequests, type Replies } from '@celeriac/queue'
import type { Logger } from '@celeriac/runtime'
import { directControlOptions } from './direct-control.ts'

export interface ConnectionCheckDeps {
  readonly broker: Broker
  readonly topology: Topology
  readonly clock: Clock
  readonly logger: Logger
}

/** The time for a request and its answer to pass the broker. */
const transitS = 3

/** Lists the connections that the workers announce, by name. */
export function listConnections(workers: readonly WorkerInfo[]): ConnectionView[] {
  const found = new Map<string, ConnectionView>()
  for (const worker of workers)
    for (const [name, kind] of Object.entries(worker.offer?.connections ?? {})) {
      const allowList = worker.offer?.allow_lists?.[name]
      const key = JSON.stringify([name, kind, allowList])
      const connection: ConnectionView = found.get(key) ?? { name, kind, workers: [], ...allowList }
      connection.workers.push(worker.name)
      found.set(key, connection)
    }
  return [...found.values()].toSorted((a, b) => a.name.localeCompare(b.name))
}

/** Throws NOT_FOUND_CONNECTION. */
export function requireConnection(connections: readonly ConnectionView[], name: string): ConnectionView[] {
  const found = connections.filter((connection) => connection.name === name.toLowerCase())
  if (found.length > 0) return found
  const nearest = nearestName(
    name,
    connections.map((connection) => connection.name),
  )
  const advice =
    nearest === undefined ? '`celeriac connections list` shows the names' : `did you mean ${nearest}?`
  throw new AppError('NOT_FOUND_CONNECTION', `no live worker has a connection of this name; ${advice}`)
}

/** Has every worker try those of the connections that it has. Throws BROKER_UNAVAILABLE. */
export async function checkConnections(
  connections: readonly ConnectionView[],
  timeoutS: number,
  deps: ConnectionCheckDeps,
  teams?: readonly string[],
): Promise<ConnectionCheckView[]> {
  // A command without a destination would go to all workers.
  if (connections.length === 0) return []
  const destination = [...new Set(connections.flatMap(({ workers }) => workers))]
  const given = {
    names: connections.map(({ name }) => name),
    timeout_s: timeoutS,
    ...(teams && { teams: [...teams] }),
  }
  const timeout = timeoutS + connectionCheckMarginS + transitS
  const requests = new ControlRequests(directControlOptions(deps))
  let replies: Replies
  try {
    replies = await requests.request(checkConnectionsCommand, given, { destination, timeout })
  } finally {
    await requests.stop()
  }
  return connections.flatMap(({ name, kind, workers }) =>
    workers.map((worker) => {
      const results = connectionCheckReplySchema.safeParse(replies.get(worker)).data
      const result = results?.find((each) => each.name === name)
      const message = result?.message ?? `the worker sent no result within ${timeout} s; see its log`
      return { name, kind, worker, ok: result?.ok ?? false, message }
    }),
  )
}
