import { test } from 'vitest'
import { killShopsAndWorkers } from './killed-shops.ts'

test('while a caller and workers are killed, exactly the committed calls run', () =>
  killShopsAndWorkers(['shop', 'shop', 'worker', 'worker', 'worker', 'worker'], 12))
