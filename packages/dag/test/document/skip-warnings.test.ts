import { planFormatOf } from '@celeriac/core'
import { expect, test } from 'vitest'
import { parse, parsed } from './documents.ts'

const documentOf = (details: object): string =>
  JSON.stringify({ parameters: {}, dag: { operator_details: details } })
const warningsOf = (details: object): string[] =>
  parsed(documentOf(details)).warnings.flatMap(({ code, message }) =>
    code === 'surprising_skip' ? message : [],
  )

const rare = { task: 'add_partition', when: 'run.is_backfill' }
const load = (rule: string, ...after: string[]) => ({ task: 'load', depends_on: after, trigger_rule: rule })

test('none_failed is warned of only if everything upstream can be skipped', () => {
  const next = { task: 'index', depends_on: 'rare' }
  expect(warningsOf({ rare, next, load: load('none_failed', 'next') })).toEqual([
    expect.stringContaining('write unless_failed'),
  ])
  expect(warningsOf({ rare, sure: { task: 'check' }, load: load('none_failed', 'rare', 'sure') })).toEqual([])
  for (const rule of ['unless_failed', 'none_failed_min_one_success'])
    expect(warningsOf({ rare, load: load(rule, 'rare') })).toEqual([])
})

const feeds = (allowed: unknown) => ({
  feeds: { task: 'fetch', for_each: [1, 2], allow_failure: allowed },
  load: { task: 'load', args: ['${{ operators.feeds.result }}'] },
})

test('allowing a whole for_each to fail is warned of if an operator reads from it', () => {
  expect(warningsOf(feeds(true))).toEqual([expect.stringContaining('write allow_failure: items')])
  expect(warningsOf(feeds('items'))).toEqual([])
})

test('schedulers that know neither unless_failed nor failures of items get no such plan', () => {
  for (const details of [feeds('items'), { rare, load: load('unless_failed', 'rare') }])
    expect(planFormatOf(parsed(documentOf(details)).plan)).toBe(3)
})

test('only a for_each can allow items to fail', () => {
  const result = parse(documentOf({ pause: { wait: '1s', allow_failure: 'items' } }))
  expect(result).toMatchObject({ problems: [{ message: expect.stringContaining('only with a for_each') }] })
})
