import { operatorIdFault } from '@celeriac/dag'
import type { DagDocument } from '../document.ts'

/** `algo_local_model_gbdt` → `gbdt`, `reports.tell` → `tell`. */
function shortName(name: string): string {
  const own = name.replace(/^algo_(?:local|dc)_/, '').replace(/^algo_/, '')
  const word = own.replace(/^model_(?=[a-z]{2})/, '')
  const last = word.split(/[./\\:]/).findLast((part) => part.trim() !== '') ?? ''
  return operatorIdFault(last) === null ? last : 'operator'
}

/** The wish itself, or with the first number that is free: `gbdt`, `gbdt_2`. */
export function freeId(wish: string, isTaken: (id: string) => boolean): string {
  if (!isTaken(wish)) return wish
  const stem = wish.replace(/_\d{1,4}$/, '')
  for (let number = 2; ; number += 1) {
    const id = `${stem}_${number}`
    if (!isTaken(id)) return id
  }
}

/** The id that a new operator of this algorithm, or task, gets. */
export const newOperatorId = (document: DagDocument, name: string): string =>
  freeId(shortName(name), (id) => document.operators.has(id))

/** What a command added: for example to select it. */
export const addedOperators = (before: DagDocument, after: DagDocument): readonly string[] =>
  [...after.operators.keys()].filter((id) => !before.operators.has(id))
