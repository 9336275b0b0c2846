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

it('gives a lock to operators that a worker can stop, and refuses it elsewhere', () => {
  const command = { connection: 'dbt' }
  const { a, 'a.when': guard } = compile({ a: { command, lock: 'shop', when: 'true' } })
  expect([a.lock, guard.lock]).toEqual(['shop', undefined])
  for (const lock of [true, 'a b', '${{ run.id }}'])
    expect(faults({ a: { command, lock } })).toContain('must be a name')
  for (const other of [
    { task: 'mail' },
    { wait: '1m' },
    { run: { dag: 'd' } },
    { algo_name: 'algo_local_sql', executor: 'dc' },
  ])
    expect(faults({ a: { ...other, lock: 'shop' } })).toContain(
      'lock needs an operator that runs on a local worker',
    )
})

it('keeps only files within the folder of a command', () => {
  const keeping = (name: string) => ({ a: { command: { connection: 'dbt', keep: [name] } } })
  expect(() => compile(keeping('.cache/run results.json'))).not.toThrow()
  for (const name of ['../a', '/a', 'target/*']) expect(faults(keeping(name))).toContain('Name one file')
})
