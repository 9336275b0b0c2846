import type { DagPlan } from './plan.ts'

/** A run without a parent has the depth 0. */
export const maxChildDepth = 8

/** The key under which a run keeps the version of a DAG that it may call, beside its pins of data sets. */
export const dagPinKey = (name: string): string => `dag:${name}`
export const isDagPinKey = (key: string): boolean => key.startsWith(dagPinKey(''))

/** The DAGs that these operators run, each once. */
export const listCalledDags = ({ operators }: Pick<DagPlan, 'operators'>): string[] => [
  ...new Set(operators.flatMap(({ wait }) => (wait?.kind === 'run' ? wait.dag : []))),
]
