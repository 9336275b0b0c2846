import { checkImportsCommand, importCheckSchema } from '@celeriac/contracts/messages'
import type { WorkerInfo } from '@celeriac/engine'
import { ControlRequests } from '@celeriac/queue'
import type { ConnectionCheckDeps } from './connections.ts'
import { directControlOptions } from './direct-control.ts'

const timeout = 10
const mostNames = 1_000

/** The Python packages that every worker for local operators says it lacks. A worker that does not answer may have any. */
export async function findMissingImports(
  asked: readonly string[],
  workers: readonly WorkerInfo[],
  deps: ConnectionCheckDeps,
): Promise<readonly string[]> {
  const queue = deps.topology.executorQueue('local')
  const all = workers
    .filter(({ queues, readsViews }) => readsViews === true || queues.includes(queue))
    .map(({ name }) => name)
  if (all.length === 0 || asked.length === 0) return []
  let names = asked.slice(0, mostNames)
  const requests = new ControlRequests(directControlOptions(deps))
  try {
    // Usually the first worker has everything, which spares the rest of the fleet.
    for (const destination of [all.slice(0, 1), all.slice(1)]) {
      if (destination.length === 0 || names.length === 0) break
      const replies = await requests.request(checkImportsCommand, { names }, { destination, timeout })
      const lacking = destination.map(
        (worker) => importCheckSchema.safeParse(replies.get(worker)).data?.names,
      )
      names = names.filter((name) => lacking.every((each) => each?.includes(name) === true))
    }
    return names
  } catch (err) {
    deps.logger.warn({ err }, 'the workers could not be asked for their Python packages')
    return []
  } finally {
    await requests.stop()
  }
}
