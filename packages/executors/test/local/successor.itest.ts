import { processTree } from '@celeriac/runtime'
import { expect, test } from 'vitest'
import type { LocalExecutor } from '../../src/index.ts'
import { anAttempt, aStartedExecutor, run } from './setup.ts'

const python = 'algo_local_python'

async function findPid(executor: LocalExecutor, algoName: string): Promise<unknown> {
  const outcome = await run(executor, anAttempt({}, { algoName }))
  if (outcome.status !== 'succeeded') throw new Error(JSON.stringify(outcome))
  await expect.poll(() => executor.counts()).toMatchObject({ starting: 0, busy: 0 })
  return outcome.result.metrics['pid']
}

test('the next process is forked ahead of time, but gets no attempt while the pool is full', async () => {
  const executor = await aStartedExecutor({ poolSize: 1 })
  const used = await findPid(executor, python)
  // The successor is forked once the used process is gone.
  await expect.poll(() => processTree(executor.parentPid!)).not.toContain(used)
  await expect.poll(() => processTree(executor.parentPid!)).toHaveLength(3)
  await expect.poll(() => executor.counts()).toMatchObject({ starting: 0, busy: 0 })
  const forked = await processTree(executor.parentPid!)
  const pids = [findPid(executor, python), findPid(executor, python)]
  expect(executor.counts()).toMatchObject({ busy: 1, idle: 0, waiting: 1 })
  expect(new Set(await Promise.all(pids)).size).toBe(2)
  expect(forked).toEqual(expect.arrayContaining(await Promise.all(pids)))
})

test('built-in operators keep their warm process while Python operators run between them', async () => {
  const executor = await aStartedExecutor({ poolSize: 2 })
  const warm = await findPid(executor, 'algo_local_sql')
  for (let round = 0; round < 3; round++) expect(await findPid(executor, python)).not.toBe(warm)
  expect(await findPid(executor, 'algo_local_sql')).toBe(warm)
})
