/** The published DAGs and the schedules that rely on a DAG. */
import type { ProblemView } from '@celeriac/contracts'
import { sourcesOf, type DagHead, type Store } from '@celeriac/core'
import { checkDagCalls } from '../children/check-calls.ts'
import { toWarning } from '../schedules/schedule-warnings.ts'

/** A problem whose place is in the document of another DAG. */
export interface BrokenCaller extends ProblemView {
  readonly dag: string
  readonly file: string | null
}

export const listReferences = ({ dagId, name, formerNames }: DagHead): string[] => [
  dagId,
  name,
  ...formerNames,
]

/** Checks each published call of a DAG against its live version. */
export async function findBrokenCallers(callee: DagHead, store: Store): Promise<BrokenCaller[]> {
  const references = listReferences(callee)
  const broken: BrokenCaller[] = []
  for (const dag of await store.listDagCallers(references)) {
    const caller = await store.findDagVersion({ idOrName: dag })
    if (caller === null) continue
    const operators = caller.plan.operators.filter(
      ({ wait }) => wait?.kind === 'run' && references.includes(wait.dag),
    )
    for (const problem of await checkDagCalls({ ...caller, plan: { operators } }, store)) {
      const file = caller.origin?.file ?? null
      const reason =
        callee.archive === null ? problem.message : `it calls ${callee.name}, which has left the project`
      broken.push({
        ...problem,
        // These would be places in the compiled document.
        ...(file?.endsWith('.py') && { line: null, column: null }),
        code: 'broken_dependent',
        message: `this breaks the operator ${problem.operator_id} of the DAG ${dag}: ${reason}`,
        dag,
        file,
      })
    }
  }
  return broken
}

/** Among the problems of the called DAG, the caller's place has to be part of the message. */
export const toCalleeWarning = ({ message, file, line }: BrokenCaller): ProblemView =>
  toWarning(
    'broken_dependent',
    file === null ? message : `${message} (${file}${line === null ? '' : `:${line}`})`,
  )

/** The names of the schedules that follow one of these names, except those of archived DAGs. */
export async function listFollowers(names: readonly string[], store: Store): Promise<string[]> {
  const followers: string[] = []
  for (const { name, spec, target } of await store.listEventSchedules()) {
    if (!sourcesOf({ spec }).some((source) => 'dag' in source && names.includes(source.dag))) continue
    if (target.kind !== 'dag' || !(await store.findDagHead(target.dag))?.archive) followers.push(name)
  }
  return followers
}

/** Names the callers and followers for a message. Null if there are none. */
export async function describeDependents(
  references: readonly string[],
  store: Store,
): Promise<string | null> {
  const all = [
    ...(await store.listDagCallers(references)).map((name) => `the DAG ${name}`),
    ...(await listFollowers(references, store)).map((name) => `the schedule ${name}`),
  ]
  if (all.length === 0) return null
  return all.slice(0, 10).join(', ') + (all.length > 10 ? ` and ${all.length - 10} more` : '')
}
