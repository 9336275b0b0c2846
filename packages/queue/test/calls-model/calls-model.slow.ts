import { it } from 'vitest'
import '../../src/durable/handler-steps.ts'
import { range, seeds } from '../limits/model/check-seed.ts'
import { checkSeed } from './check-seed.ts'

it.each(seeds(range(13, 312)))('a call stays the same call with seed %i', checkSeed)
