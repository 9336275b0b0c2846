import type { ResultTuple } from '@celeriac/celery'
import type { AnyResult, ResultAccess } from './any-result.ts'
import { AsyncResult } from './async-result.ts'
import { GroupResult } from './group-result.ts'

/** The result that Celery writes as a tuple. `ignored`: ids of tasks whose results nobody stores. */
export function resultOfTuple(
  [[id, parent], members]: ResultTuple,
  access: ResultAccess,
  ignored?: ReadonlySet<string>,
): AnyResult {
  const before = parent === null ? null : resultOfTuple(parent, access, ignored)
  if (members === null) return new AsyncResult(id, access, before, ignored?.has(id))
  return new GroupResult(
    id,
    members.map((member) => resultOfTuple(member, access, ignored)),
    access,
    before,
    ignored,
  )
}
