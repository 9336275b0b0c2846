import { listStepCode } from '@celeriac/dag'
import { expect, it } from 'vitest'
import { compile, faults } from './workflow-documents.ts'

const dbt = (args: string[]) => ({
  a: { command: { connection: 'dbt', args: '${{ item }}', allow_options: ['--select'] }, for_each: [args] },
})

it('lets values bring the options that the command allows, and no others', () => {
  expect(() => compile(dbt(['run', '--select', 'daily', '--select=hourly']))).not.toThrow()
  for (const option of ['--profiles-dir', '--selector', '-s'])
    expect(faults(dbt(['run', '--select', option]))).toContain('list it in allow_options')
})

it('counts the folder of a command and its connection as code, which no value of a run may choose', () => {
  const command = { connection: 'dbt', folder: 'shop', bundle: 'a'.repeat(64) }
  const readCode = (more: object) =>
    listStepCode({ operators: Object.values(compile({ a: { command: { ...command, ...more } } })) }).get('a')
  expect(new Set([{}, { connection: 'other' }, { bundle: 'b'.repeat(64) }].map(readCode)).size).toBe(3)
  expect(readCode({ folder: null, bundle: null })).toBeUndefined()
  expect(faults({ a: { command: { ...command, bundle: null } } })).toContain('folder needs a bundle')
  for (const key of Object.keys(command))
    expect(faults({ a: { command: { ...command, [key]: '${{ run.id }}' } } })).toContain(`… }} in ${key}`)
})
