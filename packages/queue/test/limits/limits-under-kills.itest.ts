import { it } from 'vitest'
import { exerciseFleet } from './limited-fleet.ts'

// The model's scenarios kill workers on PostgreSQL too, and the full tier has this test for it.
it.each(['Redis'] as const)(
  'limits in %s hold across four workers of which two are killed',
  (kind) => exerciseFleet(kind, { rounds: 1 }),
  180_000,
)
