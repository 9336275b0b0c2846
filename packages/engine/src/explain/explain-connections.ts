import { connectionVariable, describeReservation, isAllowed, runOwnerOf } from '@celeriac/core'
import { nearestName } from '@celeriac/dag/names'
import { hasConnections, type Offer } from '../dispatch/placement/offers.ts'
import { reason } from './explanation.ts'
import type { Subject, Told } from './facts.ts'
import { listed } from './wording.ts'

export const connectionsInWords = (names: readonly string[]): string =>
  `the connection${names.length === 1 ? '' : 's'} ${listed(names)}`

/** Explains an operator whose connections no worker that accepts operators has. */
export function explainNoConnection(connections: readonly string[], { operator, facts }: Subject): Told {
  const live = facts.consumersOf(facts.queueOf(operator)).flatMap((worker) => facts.offers?.of(worker) ?? [])
  const known = [...new Set(live.flatMap((offer) => offer.connections))].toSorted()
  const missing = connections.filter((name) => !known.includes(name))
  const variables = (missing.length > 0 ? missing : connections).map(connectionVariable)
  const suggestion = nearestName(missing[0] ?? '', known) ?? null
  const tell = (message: string, next: string): Told => ({
    reasons: [reason('no_connection', message, { connections, variables, known, suggestion })],
    next,
  })
  const owner = runOwnerOf(facts.run)
  const paused = live.filter((offer) => hasConnections(offer, connections, owner)).map(({ worker }) => worker)
  if (paused.length > 0)
    return tell(
      `no worker with ${connectionsInWords(connections)} is accepting operators: ${listed(paused)}`,
      'such a worker accepts operators again; `celeriac workers` shows why it does not',
    )
  for (const name of connections) {
    const lists = live.flatMap((offer) =>
      offer.connections.includes(name) ? (offer.allowLists?.[name] ?? {}) : [],
    )
    if (lists[0] !== undefined && !lists.some((list) => isAllowed(list, owner)))
      return tell(
        describeReservation(name, lists[0], owner),
        'a worker that allows it starts, or you cancel the run',
      )
  }
  if (facts.consumersOf(facts.queueOf(operator)).length === 0)
    return tell(
      `no worker of the executor ${operator.executor} is running yet; it needs one with ${connectionsInWords(connections)}`,
      `a worker with ${listed(variables)} has started, or you cancel the run`,
    )
  const lack =
    missing.length > 0 ? connectionsInWords(missing) : `${connectionsInWords(connections)} together`
  const hint = suggestion === null ? '' : ` (did you mean ${suggestion}?)`
  return tell(
    `no worker has ${lack}${hint}; set ${listed(variables)} on a worker of the executor ${operator.executor} and restart it`,
    'a worker with the connection starts, or you cancel the run; `celeriac connections list` shows the names',
  )
}

export function waitsForConnection(connections: readonly string[], able: readonly Offer[]): Told {
  const workers = able.map(({ worker }) => worker)
  const message = `every worker with ${connectionsInWords(connections)} is busy: ${listed(workers)}`
  return {
    reasons: [reason('waits_for_connection', message, { connections, workers })],
    next: 'operators on one of these workers finish',
  }
}
