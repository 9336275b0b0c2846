import type { Room } from '../driver.ts'
import type { ExecutorShare, JobSize, Share } from './job-properties.ts'
import {
  aliveWorkers,
  applicationOf,
  type DriverEntry,
  type JobLabel,
  type MasterState,
} from './master-state.ts'

/**
 * Whether a job fits with its executors. A job asks for those only seconds after its own process has started, and the
 * master shows their cores as free until then. Going by that, drivers would fill the cluster and wait for each other.
 */
export function clusterRoom(
  state: MasterState,
  labels: ReadonlyMap<string, JobLabel | null>,
  job: JobSize,
): Room {
  if (aliveWorkers(state).length === 0)
    return { fits: 'later', reason: 'the Spark master has no worker that is alive' }
  const idle = idleMachines(state)
  if (!fits(idle, job)) return { fits: 'never', reason: tooLarge(job, idle) }
  const gpus = Math.max(...state.workers.map(({ resources }) => resources?.gpu?.addresses.length ?? 0))
  if ((job.gpus ?? 0) > gpus)
    return {
      fits: 'never',
      reason: `the job needs ${counted(job.gpus ?? 0, 'GPU')} on one machine, but no Spark worker has more than ${gpus}`,
    }

  let free = freeMachines(state)
  for (const driver of state.activedrivers) {
    const label = labels.get(driver.id) ?? null
    const application = applicationOf(state, label)
    if (!label?.executors || (application !== undefined && !state.activeapps.includes(application))) continue
    free = grant(free, { ...label.executors, cores: label.executors.cores - (application?.cores ?? 0) }).left
  }
  if (fits(free, job)) return { fits: 'now' }
  return { fits: 'later', reason: `${needs(job)}; the cluster has ${has(free)} to spare` }
}

export const freeMachines = (state: MasterState): Share[] =>
  aliveWorkers(state).map(({ coresfree, memoryfree }) => ({ cores: coresfree, memoryMib: memoryfree }))

/**
 * The cluster with nothing on it but `kept`. A machine whose worker has died counts while the master still lists it,
 * so that the restart of a large machine makes jobs wait instead of fail.
 */
export function idleMachines(state: MasterState, kept?: DriverEntry): Share[] {
  const alive = aliveWorkers(state)
  const away = new Map(state.workers.map((worker) => [worker.host, worker]))
  for (const { host } of alive) away.delete(host)
  return [...alive, ...away.values()].map(({ id, cores, memory }) =>
    id === kept?.worker
      ? { cores: cores - kept.cores, memoryMib: memory - kept.memory }
      : { cores, memoryMib: memory },
  )
}

export const holdsAnExecutor = (machines: readonly Share[], executors: ExecutorShare): boolean =>
  grant(machines, executors).missing < executors.cores

export const tooLarge = (job: JobSize, idle: readonly Share[]): string =>
  `${needs(job)}, but the idle cluster has ${has(idle)}`

function fits(machines: readonly Share[], { driver, executors }: JobSize): boolean {
  const tried = new Set<string>()
  return machines.some(({ cores, memoryMib }, index) => {
    const shape = `${cores} ${memoryMib}`
    if (cores < driver.cores || memoryMib < driver.memoryMib || tried.has(shape)) return false
    tried.add(shape)
    const left = machines.with(index, {
      cores: cores - driver.cores,
      memoryMib: memoryMib - driver.memoryMib,
    })
    return executors === null || grant(left, executors).missing === 0
  })
}

/** Gives executors as many of their cores as there are. */
function grant(machines: readonly Share[], executors: ExecutorShare): { left: Share[]; missing: number } {
  let missing = Math.max(0, executors.cores)
  const left = machines.map((machine) => {
    const wanted = Math.min(missing, machine.cores)
    if (wanted <= 0) return machine
    const each = executors.coresEach ?? wanted
    const count = Math.floor(Math.min(wanted / each, machine.memoryMib / executors.memoryMib))
    missing -= count * each
    return { cores: machine.cores - count * each, memoryMib: machine.memoryMib - count * executors.memoryMib }
  })
  return { left, missing }
}

export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`

function needs({ driver, executors }: JobSize): string {
  const own = `the job needs ${counted(driver.cores, 'core')} and ${driver.memoryMib} MiB on one machine`
  return executors === null
    ? own
    : `${own}, and ${counted(executors.cores, 'core')} for executors of ${executors.memoryMib} MiB`
}

function has(machines: readonly Share[]): string {
  const total = machines.reduce((sum, { cores }) => sum + cores, 0)
  const most = (key: keyof Share): number => Math.max(0, ...machines.map((machine) => machine[key]))
  return machines.length === 1
    ? `${counted(total, 'core')} and ${most('memoryMib')} MiB`
    : `${counted(total, 'core')} (on one machine at most ${most('cores')}, and ${most('memoryMib')} MiB)`
}
