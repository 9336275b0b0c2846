import { resourcesJson } from '@celeriac/contracts'
import {
  connectionsOf,
  fitsInto,
  homeOf,
  localityOf,
  localityWaitMs,
  resourceKinds,
  shortfallOf,
  timesItFits,
  workerDemandOf,
  runOwnerOf,
  type Amounts,
  type ResourceKind,
  type Resources,
} from '@celeriac/core'
import { hasConnections, type Offer } from '../dispatch/placement/offers.ts'
import { connectionsInWords, explainNoConnection, waitsForConnection } from './explain-connections.ts'
import { reason } from './explanation.ts'
import type { Subject, Told } from './facts.ts'
import { counted, lasting, listed } from './wording.ts'

const sized = (mib: number): string => (mib > 0 && mib % 512 === 0 ? `${mib / 1_024} GiB` : `${mib} MiB`)

const amountInWords: Readonly<Record<ResourceKind, (amount: number) => string>> = {
  milliCpu: (amount) => counted(amount / 1_000, 'CPU'),
  memoryMib: (amount) => `${sized(amount)} of memory`,
  gpu: (amount) => counted(amount, 'GPU'),
}

const amountsInWords = (amounts: Amounts, kinds: readonly ResourceKind[]): string[] =>
  kinds.map((kind) => amountInWords[kind](amounts[kind]))

const askedKinds = (demand: Amounts): ResourceKind[] => resourceKinds.filter((kind) => demand[kind] > 0)

const demandInWords = (demand: Resources): string =>
  listed([
    ...amountsInWords(demand, askedKinds(demand)),
    ...Object.entries(demand.labels).map(([name, value]) => `the label ${name}=${value}`),
  ])

/** Why a ready operator has no worker yet. Returns null if its connections, resources and data do not keep it. */
export function explainPlacement(subject: Subject): Told | null {
  const { operator, task, facts } = subject
  if (facts.offers === undefined || facts.broker !== 'open' || !facts.canHear) return null
  const connections = connectionsOf(operator, facts.run.head)
  const offers = facts.offers
    .serving(operator.executor)
    .filter((offer) => hasConnections(offer, connections, runOwnerOf(facts.run)))
  if (connections.length > 0 && offers.length === 0) return explainNoConnection(connections, subject)
  const holder = offers.find(({ attempts }) => attempts.has(task.attemptId ?? ''))
  const asked = workerDemandOf(operator)
  const demand = facts.offers.isDeclared(operator.executor, asked) ? asked : undefined
  if (
    demand === undefined &&
    connections.length > 0 &&
    offers.every((offer) => freeSlots(offer, operator.executor) === 0)
  )
    return waitsForConnection(connections, offers)
  if (demand === undefined) return holder === undefined ? null : waitsForData(subject, holder)
  const able = offers.filter(({ capacity }) => timesItFits(demand, capacity) > 0)
  if (able.length === 0) return fitsNowhere(demand, subject, offers)
  const hasRoom = able.some(
    (offer) => fitsInto(demand, offer.room) && freeSlots(offer, operator.executor) > 0,
  )
  if (!hasRoom) return waitsForRoom(demand, operator.executor, able)
  return holder === undefined ? null : waitsForData(subject, holder)
}

/** An operator that is not ready yet tells ahead that it fits nowhere, since its upstream may run for hours. */
export function withMisfit(told: Told, subject: Subject): Told {
  if (workerDemandOf(subject.operator) === undefined && subject.operator.connectionParams === undefined)
    return told
  const misfit = explainPlacement(subject)?.reasons.find(
    ({ code }) => code === 'fits_nowhere' || code === 'no_connection',
  )
  return misfit === undefined ? told : { ...told, reasons: [...told.reasons, misfit] }
}

const freeSlots = ({ slots }: Offer, executor: string): number => slots.get(executor)?.free ?? 0

function fitsNowhere(demand: Resources, { operator, facts }: Subject, offers: readonly Offer[]): Told {
  const { executor } = operator
  const lacks = offers.flatMap(({ worker, capacity }) => {
    if (capacity === null) return []
    const { kinds, labels } = shortfallOf(demand, capacity)
    const unlabelled = labels.map((name) => `no label ${name}=${demand.labels[name]}`)
    return [{ worker, capacity, has: [...amountsInWords(capacity, kinds), ...unlabelled] }]
  })
  const [closest] = lacks.toSorted(
    (a, b) => a.has.length - b.has.length || shareMet(demand, b.capacity) - shareMet(demand, a.capacity),
  )
  const missing =
    closest === undefined
      ? offers.length > 0 && operator.connectionParams !== undefined
        ? 'none of them declares resources'
        : 'no worker that declares resources is accepting operators'
      : `the closest is ${closest.worker}, which has ${listed(closest.has)}`
  const undeclared = facts
    .consumersOf(facts.queueOf(operator))
    .filter((name) => !facts.offers?.of(name)?.capacity)
  const others = undeclared.length === 0 ? '' : `; nothing is declared by ${listed(undeclared)}`
  const connections = connectionsOf(operator, facts.run.head)
  const having = connections.length === 0 ? '' : ` with ${connectionsInWords(connections)}`
  const message = `it needs ${demandInWords(demand)} and fits on no worker of the executor ${executor}${having}: ${missing}${others}`
  const details = {
    executor,
    needs: resourcesJson(demand),
    closest: closest === undefined ? null : { worker: closest.worker, has: resourcesJson(closest.capacity) },
    undeclared,
  }
  return {
    reasons: [reason('fits_nowhere', message, details)],
    next: 'start a worker with these resources (--cpus, --memory, --gpus, --labels), or cancel the run and request less',
  }
}

const shareMet = (demand: Amounts, capacity: Amounts): number =>
  askedKinds(demand).reduce((sum, kind) => sum + Math.min(1, capacity[kind] / demand[kind]), 0)

function waitsForRoom(demand: Resources, executor: string, able: readonly Offer[]): Told {
  const left = able.map((offer) => {
    const amounts = [
      ...amountsInWords(offer.room, askedKinds(demand)),
      counted(freeSlots(offer, executor), 'slot'),
    ]
    return `${offer.worker} (${amounts.join(', ')} free)`
  })
  const message = `it needs ${demandInWords(demand)}; every matching worker is busy: ${listed(left)}`
  const details = { executor, needs: resourcesJson(demand), workers: able.map(({ worker }) => worker) }
  return {
    reasons: [reason('waits_for_resources', message, details)],
    next: 'operators on one of these workers finish',
  }
}

function waitsForData({ operator, facts }: Subject, holder: Offer): Told | null {
  const home = homeOf(facts.run, operator.ordinal)
  const level = localityOf(holder, home)
  if (home === null || level === 'any') return null
  const { host, bytes } = home
  const longestMs = localityWaitMs(bytes, null)
  const message =
    `it is waiting for ${holder.worker}, because the host ${host} holds ` +
    `${sized(Math.round(bytes / 2 ** 20))} of its inputs; it waits at most ${lasting(longestMs)} at this ` +
    `locality level (${level})`
  const details = { worker: holder.worker, host, bytes, level, longest_wait_ms: longestMs }
  return {
    reasons: [reason('waits_for_locality', message, details)],
    next: 'the worker has capacity, or the wait times out and it runs farther from its data',
  }
}
