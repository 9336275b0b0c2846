import type { ProblemList } from '../problems/problem-list.ts'
import type { CheckedOperator } from './operator.ts'

/** A worker has no working folder, so it refuses to write to a relative path. */
export function checkWrittenPaths(
  operators: ReadonlyMap<string, CheckedOperator>,
  problems: ProblemList,
): void {
  for (const { manifest, params, path } of operators.values()) {
    if (!/^algo_(local_write_file|dc_write)$/.test(manifest?.algo_name ?? '')) continue
    if (typeof params['path'] !== 'string' || /^(\/|\$\{\{|[a-z][\w+.-]*:\/\/)/i.test(params['path']))
      continue
    const message = 'a run cannot write to a relative path; give an absolute one inside CELERIAC_WRITE_ROOTS'
    problems.add({ code: 'relative_path', message, path: [...path, 'params', 'path'] })
  }
}
