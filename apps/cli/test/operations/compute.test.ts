import { expect, onTestFinished, test } from 'vitest'
import { runCli, stubServer } from '../cli-harness.ts'

test('without a platform the check says how to name one', async () => {
  expect(await runCli('compute', 'check')).toMatchObject({
    code: 78,
    err: expect.stringContaining('CELERIAC_PLATFORMS'),
  })
})

test('an unknown name and a server of another kind are said, without the password', async () => {
  const server = await stubServer(() => ({ body: {} }))
  onTestFinished(() => server.close())
  const check = ['compute', 'check', '--platforms', `livy=${server.url.replace('//', '//etl:hunter2@')}`]
  expect(await runCli(...check, 'ray')).toMatchObject({
    code: 3,
    err: expect.stringContaining('configured: livy'),
  })
  const { code, out } = await runCli(...check)
  expect(code).toBe(1)
  expect(out).toMatch(/failed +reach +Livy at .*port 8998/s)
  expect(out).not.toContain('hunter2')
})
