/** What engines and workers tell each other about where operators run. */
import type { Delivery, OutgoingMessage, Resources } from '@celeriac/core'
import { z } from 'zod'

const amount = z.int().nonnegative()
const name = z.string().min(1).max(255)

const resourcesSchema = z.object({
  milli_cpu: amount,
  memory_mib: amount,
  gpu: amount,
  labels: z.record(name, name),
})
type ResourcesJson = z.output<typeof resourcesSchema>
export const optionalResourcesSchema = resourcesSchema.optional()

export const resourcesJson = ({ milliCpu, memoryMib, gpu, labels }: Resources): ResourcesJson => ({
  milli_cpu: milliCpu,
  memory_mib: memoryMib,
  gpu,
  labels,
})

export const resourcesOfJson = (json: ResourcesJson): Resources => ({
  milliCpu: json.milli_cpu,
  memoryMib: json.memory_mib,
  gpu: json.gpu,
  labels: json.labels,
})

export const heldCopySchema = z.object({ worker: name, host: name, zone: name.nullable(), bytes: amount })

export const runOwnerSchema = z.object({
  team: z.string(),
  dag: z.string().exactOptional(),
  isolated: z.literal(true).exactOptional(),
})

const names = z.array(z.string()).readonly().exactOptional()

/** The part of a heartbeat by which a worker asks for assignments. */
export const workerOfferSchema = z.object({
  host: name,
  zone: name.nullable(),
  /** What the worker has in all, and what is neither in use nor kept for an attempt that waits there. */
  capacity: optionalResourcesSchema,
  room: optionalResourcesSchema,
  /** The kind of each connection that it has, by name. */
  connections: z.record(name, name).optional(),
  /** Who may use each connection that is not open to all. */
  allow_lists: z.record(name, z.object({ teams: names, dags: names })).optional(),
  /** The slots of each executor. An executor is left out while it takes nothing. */
  slots: z.record(name, z.object({ all: amount, free: amount })),
  /** The ids of the assigned attempts that wait or run there, or have just ended. */
  attempts: z.array(name).max(10_000),
  /** The ids of assignments that it has lately declined, and will never start. */
  declined: z.array(name).max(10_000),
  /** Its queue for assignments, if that has had to change its name. */
  queue: name.optional(),
})
export type WorkerOffer = z.output<typeof workerOfferSchema>

/** The control command by which a scheduler asks workers to try their connections. */
export const checkConnectionsCommand = 'celeriac_check_connections'
export const connectionCheckRequestSchema = z.object({
  names: z.array(name),
  /** The caller's teams. Without them, every connection is tried. */
  teams: names,
  timeout_s: z.number().positive(),
})
/** A worker answers within the requested timeout plus this time, which Python gets to start. */
export const connectionCheckMarginS = 10
export const connectionCheckReplySchema = z.array(z.object({ name, ok: z.boolean(), message: z.string() }))
export type ConnectionCheckReply = z.output<typeof connectionCheckReplySchema>

/** @internal The control command that asks a worker which of these Python packages it lacks. */
export const checkImportsCommand = 'celeriac_check_imports'
/** @internal The request, and also the reply. */
export const importCheckSchema = z.object({ names: z.array(z.string().max(200)).max(1_000) })

/** The control command that keeps a worker off the shared queues of operators for `for_ms`. Zero ends that. */
export const setAsideCommand = 'celeriac_set_aside'
/** The control command that lets a worker run the attempt `attempt_id`, which holds a lock, for another `for_ms`. */
export const renewLockCommand = 'celeriac_renew_lock'

const assignmentHeader = 'x-celeriac-assignment'
const termsSchema = z.object({ id: name, executor: name, wait_ms: amount.max(60_000) })
export type AssignmentTerms = z.output<typeof termsSchema>

/** Addresses the message of an attempt to one worker. It need not last, since its task stays `ready` until it starts. */
export const encodeAssignment = (
  task: OutgoingMessage,
  queue: string,
  terms: AssignmentTerms,
): OutgoingMessage => ({
  ...task,
  routingKey: queue,
  persistent: false,
  headers: { [assignmentHeader]: terms, ...task.headers },
})

/** Returns null for a message that is no assignment. */
export function assignmentTermsOf({ headers }: Delivery): AssignmentTerms | null {
  const terms = headers?.[assignmentHeader]
  return terms === undefined ? null : (termsSchema.safeParse(terms).data ?? null)
}
