import type { RunView } from '@celeriac/contracts/http'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'

/**
 * The DAG's newest version if the run is of another one, and otherwise null. Undefined while that is not known.
 * A trial run is not meant to be of the newest version, and its DAG may not have one.
 */
export function useNewerVersion(run: RunView): number | null | undefined {
  const isTrial = run.is_draft === true
  const newest = useRead(requests.getDag(run.dag_id), { isOff: isTrial })
  if (isTrial || newest.isError) return null
  if (newest.data?.id !== run.dag_id) return undefined
  return newest.data.version === run.dag_version ? null : newest.data.version
}
