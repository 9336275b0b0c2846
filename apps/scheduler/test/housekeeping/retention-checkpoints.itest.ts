import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { RetentionHarness } from './retention-harness.ts'

test('checkpoints and the curves of failed attempts are deleted with the artifacts', async () => {
  const harness = await RetentionHarness.open()
  onTestFinished(() => harness.close())
  const [old, younger] = [await harness.aRun(61), await harness.aRun(40)]
  for (const run of [old, younger])
    for (const folder of ['1.tracking', 'checkpoints'])
      await harness.write(join(harness.directoryOf(run), 'op-0', folder, 'execution', 'index.json'))
  await harness.retention().passOnce({ restMs: 0 })
  expect(await harness.namesOf(old, 'op-0')).toEqual([])
  expect(await harness.namesOf(younger, 'op-0')).toEqual(['1', '1.tracking', '2', 'checkpoints'])
})
