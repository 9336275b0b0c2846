import {
  isMapping,
  listCalledDags,
  placeholdersIn,
  runTimeTypes,
  type DagPlan,
  type JsonObject,
  type RunTimes,
  type Store,
} from '@celeriac/core'

export type TimeName = keyof RunTimes

/** The times of its run that a DAG reads, itself or through the newest versions of the DAGs that it calls. */
export async function findTimesRead(
  plan: DagPlan,
  store: Pick<Store, 'findDagVersion'>,
  given: JsonObject = {},
): Promise<ReadonlySet<TimeName>> {
  const names = listTimesRead(plan, given)
  // A Set also visits the names that are added while it is read, and each of them once.
  const called = new Set(listCalledDags(plan))
  for (const idOrName of called) {
    const child = await store.findDagVersion({ idOrName })
    if (child === null) continue
    names.push(...listTimesRead(child.plan))
    for (const name of listCalledDags(child.plan)) called.add(name)
  }
  return new Set(names)
}

/** A time that is only the default of a parameter is not read if that parameter is `given`. */
export function listTimesRead({ operators, parameters = [] }: DagPlan, given: JsonObject = {}): TimeName[] {
  const references = operators.flatMap((each) => [
    ...placeholdersIn(each),
    ...(each.condition?.references ?? []),
  ])
  // A Python step gets the times from its context, and only its code tells whether it asks for them.
  // The code of an `@operator` is in a bundle, so the SDK notes that in its schema.
  const hasPythonReader = operators.some(
    ({ params: { code, schema } }) =>
      (typeof code === 'string' && /\bctx\.interval\b/.test(code)) ||
      (isMapping(schema) && schema['x-reads-interval'] === true),
  )
  return [
    ...references.flatMap(({ scope, name }) => (scope === 'run' ? name.split('.', 1) : [])),
    ...parameters.flatMap(({ name, defaultFrom }) => (Object.hasOwn(given, name) ? [] : (defaultFrom ?? []))),
    ...(hasPythonReader ? ['interval_start', 'interval_end'] : []),
  ].filter((name): name is TimeName => Object.hasOwn(runTimeTypes, name))
}

/** The end of an interval is the due time, which every run has. Only its start makes a run stand for a stretch of time. */
export const includesInterval = (names: Iterable<TimeName>): boolean =>
  [...names].some((name) => name === 'interval_start' || name === 'interval_date')
