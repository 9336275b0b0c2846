import { test } from 'vitest'
import { killShopsAndWorkers } from './killed-shops.ts'

test('while two callers and four workers are killed twelve times, exactly the committed calls run', () =>
  killShopsAndWorkers(['shop', 'shop', 'worker', 'worker', 'worker', 'worker'], 12))
