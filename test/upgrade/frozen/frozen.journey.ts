import { test } from 'vitest'
import { openSet } from './open-set.ts'
import { listSets } from './sets.ts'

const sets = listSets()

test.for([sets[0], sets.at(-1)])(
  'the data of $version opens whole, and its work goes on',
  (set, { signal }) => openSet(set, signal),
)
