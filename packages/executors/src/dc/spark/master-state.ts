import { unescape } from 'node:querystring'
import { z } from 'zod'
import type { ExecutorShare } from './job-properties.ts'

const worker = z.object({
  id: z.string(),
  host: z.string(),
  webuiaddress: z.url({ protocol: /^https?$/ }),
  state: z.string(),
  cores: z.number(),
  coresfree: z.number(),
  memory: z.number(),
  memoryfree: z.number(),
  resources: z.object({ gpu: z.object({ addresses: z.array(z.string()) }).optional() }).optional(),
})
const driver = z.object({
  id: z.string(),
  state: z.string(),
  cores: z.number(),
  memory: z.number(),
  worker: z.string(),
  mainclass: z.string(),
})
const application = z.object({ id: z.string(), name: z.string(), cores: z.number(), state: z.string() })

/** The page `/json/` of a standalone master. Memory is in MiB. A "driver" is the process that runs a job's program. */
export const masterStateSchema = z.object({
  url: z.string(),
  status: z.string(),
  workers: z.array(worker),
  activedrivers: z.array(driver),
  completeddrivers: z.array(driver),
  activeapps: z.array(application),
  completedapps: z.array(application),
})

export type MasterState = z.infer<typeof masterStateSchema>
export type SparkWorker = z.infer<typeof worker>
export type DriverEntry = z.infer<typeof driver>
export type Application = z.infer<typeof application>

/** What the master does not tell about a job: whose it is, and which executors it is going to ask for. */
export interface JobLabel {
  readonly attemptId: string
  readonly executors: ExecutorShare | null
}

/** The label as an argument of the program. A Spark worker writes the arguments at the top of a job's stderr. */
export const labelArgument = ({ attemptId, executors }: JobLabel): string =>
  [
    'celeriac-job',
    encodeURIComponent(attemptId),
    executors?.cores,
    executors?.coresEach,
    executors?.memoryMib,
  ].join(':')

export function labelIn(log: string): JobLabel | null {
  const [, id, cores, each, memory] = /"celeriac-job:([^:"]+):(\d*):(\d*):(\d*)"$/m.exec(log) ?? []
  if (id === undefined) return null
  const executors = { cores: Number(cores), coresEach: each ? Number(each) : null, memoryMib: Number(memory) }
  return { attemptId: unescape(id), executors: cores ? executors : null }
}

export const applicationName = (title: string, attemptId: string): string => `${title} [${attemptId}]`

export const applicationOf = (state: MasterState, label: JobLabel | null): Application | undefined =>
  label === null
    ? undefined
    : [...state.activeapps, ...state.completedapps].find(({ name }) =>
        name.endsWith(applicationName('', label.attemptId)),
      )

export const driverOf = (state: MasterState, driverId: string): DriverEntry | undefined =>
  [...state.activedrivers, ...state.completeddrivers].find(({ id }) => id === driverId)

export function workerOf(state: MasterState, driverId: string): SparkWorker | undefined {
  const workerId = driverOf(state, driverId)?.worker
  return state.workers.find(({ id }) => id === workerId)
}

export const aliveWorkers = ({ workers }: MasterState): SparkWorker[] =>
  workers.filter(({ state }) => state === 'ALIVE')
