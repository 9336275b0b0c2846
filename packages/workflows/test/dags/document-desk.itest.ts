import { createAlgorithmCatalog } from '@celeriac/dag'
import { createSteadyClock } from '@celeriac/runtime'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { largeDocument } from '../../../../test/bench/src/large-document.ts'
import { DocumentDesk } from '../../src/dags/document-desk.ts'
import { documentWork } from '../../src/dags/document-work.ts'
import { sentText } from '../../src/dags/sent-document.ts'

const rules = { algorithms: createAlgorithmCatalog([]), executors: ['local'] }
const typescript = join(import.meta.dirname, '../../../../packages/queue/test/worker/plain')
const execArgv = ['--conditions=@celeriac/source', '--import', join(typescript, 'register-typescript.mjs')]

const small = sentText(largeDocument({ edges: 10 }))
const large = sentText(largeDocument({ edges: 5_000 }))

/** One for all tests: a thread that compiles its sources takes long to start. */
const desk = new DocumentDesk({ ...rules, clock: createSteadyClock(), execArgv })
afterAll(() => desk.stop())

test('a large document is checked in a thread, with the same result, and small ones do not wait for it', async () => {
  const ended: string[] = []
  const checked = desk.do('check', large).finally(() => ended.push('large'))
  const verdict = await desk.do('validate', small).finally(() => ended.push('small'))
  expect(verdict).toMatchObject({ valid: true, name: 'large-wide-10-0' })
  expect(await checked).toEqual(documentWork.check(large, undefined, rules))
  expect(ended).toEqual(['small', 'large'])
})

test('what is wrong with a large document is told as with a small one', async () => {
  const text = largeDocument({ edges: 5_000 }).replace('target: operator_7 ', 'target: operator_x ')
  await expect(desk.do('check', sentText(text))).rejects.toMatchObject({
    code: 'VALIDATION_DAG_INVALID',
    details: { problems: [{ code: 'unknown_operator' }] },
  })
  await expect(desk.do('validate', { ...large, isEnclosed: true })).rejects.toMatchObject({
    code: 'VALIDATION_BODY_INVALID',
  })
})

test('only so many large documents wait; further ones are to be sent again later', async () => {
  const busy = new DocumentDesk({ ...rules, clock: createSteadyClock(), execArgv })
  const outcomes = Promise.allSettled(Array.from({ length: 40 }, () => busy.do('validate', large)))
  await busy.stop()
  // Those that waited when it stopped are refused with the same code.
  for (const outcome of await outcomes)
    expect(outcome).toMatchObject({
      status: 'rejected',
      reason: { code: 'LIMIT_DOCUMENTS', retryable: true },
    })
})
