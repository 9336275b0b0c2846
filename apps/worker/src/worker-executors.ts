import { nearestName } from '@celeriac/dag/names'
import type { WorkerConfig } from './config.ts'
import { configFault } from './config-fault.ts'

type ExecutorSettings = Pick<WorkerConfig, 'executors' | 'executor'>

/**
 * The own executors that a service knows: those of CELERIAC_EXECUTORS and those it has a module for. Throws
 * CONFIG_INVALID when the list is given, but a module is for an executor that is not in it: schedulers with that list
 * would refuse every document that names it.
 */
export function ownExecutorsOf({ executors, executor }: ExecutorSettings): readonly string[] {
  const unlisted = Object.keys(executor).filter((name) => executors.length > 0 && !executors.includes(name))
  if (unlisted.length > 0)
    throw configFault(
      unlisted.map((name) => {
        const nearest = nearestName(name, executors)
        const hint = nearest === undefined ? `known: ${executors.join(', ')}` : `did you mean ${nearest}?`
        return {
          setting: 'executor',
          source: '--executor',
          message: `${name} is not in CELERIAC_EXECUTORS, which must be the same for all services; ${hint}`,
        }
      }),
    )
  return [...new Set([...executors, ...Object.keys(executor)])]
}
