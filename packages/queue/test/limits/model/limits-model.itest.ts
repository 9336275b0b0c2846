import { describe, it } from 'vitest'
import { checkSeed, seeds } from './check-seed.ts'
import { onServers, serverKinds } from './server-subject.ts'

describe.each(serverKinds)('%s', (kind) => {
  it.concurrent.each(seeds(1, 6))('follows the reference model with seed %i', (seed) =>
    checkSeed(onServers(kind), seed),
  )
})
