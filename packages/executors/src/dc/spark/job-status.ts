import type { JobStatus } from '../driver.ts'
import { clusterRoom, freeMachines, holdsAnExecutor, idleMachines, tooLarge } from './cluster-room.ts'
import {
  aliveWorkers,
  applicationOf,
  workerOf,
  type DriverEntry,
  type JobLabel,
  type MasterState,
} from './master-state.ts'

/** What the master's state says about a job. The causes of `failed` and of some `lost` have to be asked for elsewhere. */
export function jobStatus(state: MasterState, driver: DriverEntry, label: JobLabel | null): JobStatus {
  if (driver.state === 'FINISHED') return { state: 'finished' }
  if (driver.state === 'SUBMITTED') return queued(state, driver)
  if (driver.state === 'RUNNING') return running(state, driver, label)
  if (state.activedrivers.includes(driver))
    return { state: 'waiting', reason: 'the Spark master is recovering the job' }
  const wasPlaced = driver.worker !== 'None'
  if (wasPlaced && (workerOf(state, driver.id)?.state ?? 'DEAD') === 'DEAD') {
    return { state: 'lost', reason: `the Spark worker that ran the job has died (${driver.worker})` }
  }
  if (driver.state === 'KILLED') return { state: 'stopped' }
  return { state: driver.state === 'ERROR' ? 'lost' : 'failed' }
}

/** The master queues a job that is too large for ever, and gives no hint. */
function queued(state: MasterState, { cores, memory }: DriverEntry): JobStatus {
  const room = clusterRoom(state, new Map(), { driver: { cores, memoryMib: memory }, executors: null })
  if (room.fits === 'now') return { state: 'waiting', reason: 'the Spark master has queued the job' }
  return { state: room.fits === 'never' ? 'unschedulable' : 'waiting', reason: room.reason }
}

function running(state: MasterState, driver: DriverEntry, label: JobLabel | null): JobStatus {
  const application = applicationOf(state, label)
  const executors = label?.executors
  if (!executors || application?.state !== 'WAITING' || holdsAnExecutor(freeMachines(state), executors)) {
    return { state: 'running' }
  }
  if (aliveWorkers(state).length > 0 && !holdsAnExecutor(idleMachines(state, driver), executors)) {
    const size = { driver: { cores: driver.cores, memoryMib: driver.memory }, executors }
    return clusterRoom(state, new Map(), size).fits === 'never'
      ? { state: 'unschedulable', reason: tooLarge(size, idleMachines(state)) }
      : {
          state: 'lost',
          reason: 'Spark put the job on the only machine that is large enough for its executors',
        }
  }
  // Celeriac workers that submit at the same moment can still fill the cluster. The youngest job then gives way.
  const placed = state.activedrivers.filter((each) => each.state === 'RUNNING')
  const allWait =
    state.activeapps.length >= placed.length && state.activeapps.every(({ cores }) => cores === 0)
  if (allWait && placed.length > 1 && placed.every(({ id }) => id <= driver.id)) {
    return {
      state: 'lost',
      reason: 'the cluster was full of jobs that all waited for executors, so this one gave way',
    }
  }
  return {
    state: 'waiting',
    reason: `the application ${application.id} is waiting for capacity for its executors`,
  }
}
