import { test } from 'vitest'
import { fuzzHttp } from '../../fuzz/fuzz-http.ts'

// The short form of http-fuzz.slow.ts: a call or two of each operation.
test('an answer of each operation is one that the OpenAPI document describes', async () => {
  await fuzzHttp({ examples: 1, seed: '20261121', phases: ['fuzzing'] })
})
