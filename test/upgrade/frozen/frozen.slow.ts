import { test } from 'vitest'
import { openSet } from './open-set.ts'
import { listSets } from './sets.ts'

/** CI opens the oldest and the newest set. */
test.for(listSets().slice(1, -1))(
  'the data of $version opens whole, and its work goes on',
  (set, { signal }) => openSet(set, signal),
)
