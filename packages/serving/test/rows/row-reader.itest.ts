/** The thread itself, from sources: what it answers is what the same code answers here. */
import { systemClock } from '@celeriac/runtime'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { readRows, type RowsJob } from '../../src/rows/read-rows.ts'
import { RowReader } from '../../src/rows/row-reader.ts'
import { signatureOf } from '../gateway/fake-predictions.ts'

const register = path.join(
  import.meta.dirname,
  '../../../../packages/queue/test/worker/plain/register-typescript.mjs',
)
const aReader = (options: { readonly mostWaitingBytes?: number } = {}): RowReader => {
  const execArgv = ['--conditions=@celeriac/source', '--import', register]
  const reader = new RowReader({ clock: systemClock, execArgv, ...options })
  onTestFinished(() => reader.stop())
  return reader
}
const job = (text: string, format: RowsJob['format'] = 'rows'): RowsJob => {
  const bytes = Buffer.from(text)
  return { format, bytes, jsonBytes: bytes.length, signature: signatureOf('a', 'b') }
}
const soon = (): number => systemClock.now() + 60_000

test('bodies of every format are read, one after the other, and faults are those of small ones', async () => {
  const reader = aReader()
  const texts = ['[1,2]', '[3,null]']
  const tensor = { name: 'x', shape: [2, 2], datatype: 'FP64', data: [1, 2, 3, null] }
  const answers = await Promise.all([
    reader.read(job('{"rows":[{"a":1,"b":2},{"a":3,"b":NaN}],"timeout":7}'), soon()),
    reader.read(
      job('{"dataframe_split":{"columns":["b","a"],"data":[[2,1],[null,3]]}}', 'invocation'),
      soon(),
    ),
    reader.read(job('a,b\n1,2\n3,\n', 'csv'), soon()),
    reader.read(job(JSON.stringify({ id: 'mine', inputs: [tensor] }), 'tensors'), soon()),
  ])
  expect(answers.map((answer) => answer.texts)).toEqual([texts, texts, texts, texts])
  expect([answers[0].head, answers[0].cells, answers[3].head]).toEqual([{ timeout: 7 }, 6, { id: 'mine' }])
  for (const wrong of ['{"rows":[{"a":1,"B":2}]}', '{"rows":', '{"rows":[]}']) {
    const expected = (): unknown => readRows(job(wrong))
    const error = await reader.read(job(wrong), soon()).catch((thrown: unknown) => thrown)
    expect(expected).toThrow(expect.objectContaining({ code: (error as { code: string }).code }))
  }
})

test('nobody waits longer than he said, and too much is not taken', async () => {
  const reader = aReader({ mostWaitingBytes: 40 })
  const late = reader.read(job('{"rows":[{"a":1,"b":2}]}'), systemClock.now())
  await expect(reader.read(job('{"rows":[{"a":1,"b":2}]}'), soon())).rejects.toMatchObject({
    code: 'PREDICT_SHED',
  })
  await expect(late).rejects.toMatchObject({ code: 'PREDICT_DEADLINE' })
  expect((await reader.read(job('{"rows":[{"a":1,"b":2}]}'), soon())).texts).toEqual(['[1,2]'])
})
