/** The entry of a `LeaseThread`. */
import { workerData } from 'node:worker_threads'
import type { LeaseRequest, TaskLimitStore } from '@celeriac/core'
import type { LeaseThreadData, Renewal } from './lease-thread.ts'

interface KeptLease {
  readonly name: string
  readonly request: LeaseRequest
  /** The worker's clock minus this thread's. The message took time, so it errs early. */
  offsetMs: number
  renewedAt: number
  /** The latest renewal by this thread. */
  renewal: Promise<void> | null
  isRenewing: boolean
}

const { address, leaseMs, port } = workerData as LeaseThreadData
/** The worker renews after a quarter of the lease. */
const overdueMs = leaseMs / 3
const leases = new Map<string, KeptLease>()
let opening: Promise<TaskLimitStore> | null = null

/** Most workers never block, so the store's code is loaded only when one does. */
function openStore(): Promise<TaskLimitStore> {
  return (opening ??= import('./store-address.ts').then(async ({ createLimitStore }) => {
    try {
      const store = await createLimitStore(address)
      await store.start()
      return store
    } catch (error) {
      opening = null
      throw error
    }
  }))
}

async function renew(lease: KeptLease): Promise<void> {
  lease.isRenewing = true
  try {
    const store = await openStore()
    const askedAt = performance.now()
    if (!leases.has(lease.name) || !(await store.acquireLease(lease.request)).isGranted) return
    lease.renewedAt = askedAt
    const renewal: Renewal = { name: lease.name, askedAt: askedAt + lease.offsetMs }
    port.postMessage(renewal)
  } catch {
    // The next tick tries again, and the worker reports it if the lease runs out.
  } finally {
    lease.isRenewing = false
  }
}

/** A renewal by this thread may have overtaken the worker's release. */
async function releaseAgain({ request, renewal }: KeptLease): Promise<void> {
  await renewal
  await (await openStore()).releaseLease(request)
}

/** Reads a `ToLeaseThread`. */
function receive(message: string): void {
  const [holder = '', key = '', max, at] = message.split(' ')
  const name = `${holder} ${key}`
  if (max === undefined) {
    const lease = leases.get(name)
    leases.delete(name)
    if (lease?.renewal) releaseAgain(lease).catch(() => undefined)
    return
  }
  const request = { holder, key, max: Number(max), leaseMs }
  const times = { renewedAt: performance.now(), offsetMs: Number(at) - performance.now() }
  const lease = leases.get(name) ?? { name, request, renewal: null, isRenewing: false }
  leases.set(name, Object.assign(lease, times))
}

port.on('message', (messages: string) => messages.split('\n').forEach(receive))

setInterval(() => {
  for (const lease of leases.values())
    if (!lease.isRenewing && performance.now() - lease.renewedAt >= overdueMs) lease.renewal = renew(lease)
}, leaseMs / 24)
