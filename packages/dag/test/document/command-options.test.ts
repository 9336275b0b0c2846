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
