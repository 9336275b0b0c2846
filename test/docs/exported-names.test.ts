import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as celeriac from '@celeriac/tasks'
import { expect, test } from 'vitest'
import { readComments } from './export-comments.ts'

const root = join(import.meta.dirname, '..', '..')
const read = (...path) => readFileSync(join(...path), 'utf8')

const comments = readComments(root, join(root, 'packages/tasks/src/index.ts'))
const page = read(root, 'docs/reference/task-api.md')
const isDocumented = (name) => new RegExp(`\`${name}[\`(]|^#+ ${name}$`, 'm').test(page)
const isInternal = (name) => comments.get(name).includes('@internal')

test('the declarations of all exports of celeriac are found', () => {
  expect([...comments.keys()]).toEqual(expect.arrayContaining([...Object.keys(celeriac), 'TaskContext']))
  expect([...comments].filter(([, comment]) => comment === undefined)).toEqual([])
})

test('every export of celeriac is either in the reference or marked @internal', () => {
  expect([...comments.keys()].filter((name) => isDocumented(name) === isInternal(name))).toEqual([])
})
