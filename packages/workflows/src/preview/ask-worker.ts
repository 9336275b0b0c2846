import type { Topology } from '@celeriac/broker'
import type { TaskObject } from '@celeriac/celery'
import {
  previewCommand,
  previewReplySchema,
  type PreviewedOperator,
  type PreviewRequest,
} from '@celeriac/contracts'
import { connectionsOf, isAppError, defaultTeam, isAllowed, type Broker } from '@celeriac/core'
import type { WorkerInfo } from '@celeriac/engine'
import { directControlOptions } from '@celeriac/fleet'
import { ControlRequests } from '@celeriac/queue'
import { systemClock, type Logger } from '@celeriac/runtime'

export interface PreviewWorkerDeps {
  readonly broker: Broker
  readonly topology: Topology
  readonly logger: Logger
  readonly workers: () => readonly WorkerInfo[]
}

/** Why a whole preview did not run. */
export interface Unchecked {
  readonly code:
    | 'invalid'
    | 'parameters'
    | 'too_large'
    | 'no_worker'
    | 'no_answer'
    | 'busy'
    | 'python_pending'
    | 'no_python'
  readonly message: string
}

/** The time for a request and its answer to pass the broker. */
const transitS = 5

/** Has one worker run the preview. */
export async function askWorker(
  request: PreviewRequest,
  deps: PreviewWorkerDeps,
): Promise<readonly PreviewedOperator[] | Unchecked> {
  const worker = chooseWorker(request, deps)
  if (worker === undefined) return { code: 'no_worker', message: describeAbsence(deps) }
  const { broker, topology, logger } = deps
  const requests = new ControlRequests(directControlOptions({ broker, topology, logger, clock: systemClock }))
  try {
    const given = JSON.parse(JSON.stringify(request)) as TaskObject
    const timeout = request.timeout_s + transitS
    const replies = await requests.request(previewCommand, given, { destination: [worker.name], timeout })
    const { operators, python } = previewReplySchema.safeParse(replies.get(worker.name)).data ?? {}
    if (python !== undefined)
      return { code: python.state === 'pending' ? 'python_pending' : 'no_python', message: python.message }
    if (operators === null)
      return { code: 'busy', message: `${worker.name} is busy with other previews; try again` }
    const message = `${worker.name} sent no preview; see its log, and check that it is as new as the scheduler`
    return operators ?? { code: 'no_answer', message }
  } catch (error) {
    if (!isAppError(error) || error.code !== 'BROKER_UNAVAILABLE') throw error
    return { code: 'no_answer', message: 'the broker is unreachable; try again' }
  } finally {
    await requests.stop()
  }
}

function describeAbsence({ workers, topology }: PreviewWorkerDeps): string {
  const paused = workers().find(({ queues }) => queues.includes(topology.executorQueue('local')))
  return paused === undefined
    ? 'no worker is running the executor local; start one with `celeriac worker`'
    : `every worker of the executor local is paused. ${paused.name} reports: ${paused.paused}`
}

/** Prefers the workers that have the most of the plan's connections. The choice among equals is random. */
function chooseWorker(
  { plan, id, context, runs_code: runsCode, team = defaultTeam }: PreviewRequest,
  { workers, topology }: PreviewWorkerDeps,
): WorkerInfo | undefined {
  const head = { id, ...(context && { context }) }
  const needed = runsCode ? plan.operators.flatMap((operator) => connectionsOf(operator, head)) : []
  const fit = ({ offer }: WorkerInfo): number =>
    needed.filter((name) => offer?.connections?.[name] && isAllowed(offer.allow_lists?.[name], { team }))
      .length
  const queue = topology.executorQueue('local')
  const able = workers().filter(({ queues, paused }) => queues.includes(queue) && paused === undefined)
  const best = Math.max(...able.map(fit))
  const equals = able.filter((worker) => fit(worker) === best)
  return equals[Math.floor(Math.random() * equals.length)]
}
