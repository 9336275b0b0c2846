import { it } from 'vitest'
import '../../src/durable/handler-steps.ts'
import { range, seeds } from '../limits/model/check-seed.ts'
import { checkSeed } from './check-seed.ts'

it.each(seeds([...range(1, 12), 123, 1129, 5007]))('a call stays the same call with seed %i', checkSeed)
