import { it } from 'vitest'
import { exerciseFleet } from './limited-fleet.ts'

it.each(['Redis', 'PostgreSQL'] as const)(
  'limits in %s hold across four workers of which two are killed',
  (kind) => exerciseFleet(kind, { rounds: 1 }),
  180_000,
)
