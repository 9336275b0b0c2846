import { fileUrlOf } from '@celeriac/artifacts'
import { silentLogger } from '@celeriac/runtime'
import { exerciseExecutor, operatorAttempts } from '@celeriac/testkit'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect } from 'vitest'
import { createDcExecutor } from '../../src/index.ts'
import { processDriver, python } from './process-driver.ts'

exerciseExecutor('dc', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-dc-'))
  return {
    executor: createDcExecutor({
      platforms: [{ name: 'cluster', kind: 'ray', url: 'http://127.0.0.1' }],
      driverOf: () => processDriver(directory),
      python: { command: python, env: {} },
      createPool: () => expect.unreachable(),
      logger: silentLogger(),
      timing: { shortestPauseMs: 20, successorMs: 0 },
    }),
    attempts: operatorAttempts(fileUrlOf(directory)),
    close: () => rm(directory, { recursive: true, force: true, maxRetries: 3 }),
  }
})
