import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as celeriac from '@celeriac/tasks'
import { expect, test } from 'vitest'

const root = join(import.meta.dirname, '..', '..')
const read = (...path) => readFileSync(join(...path), 'utf8')

function resolveSource(from, specifier) {
  if (specifier.startsWith('.')) return join(dirname(from), specifier)
  const [, name, ...subpath] = specifier.split('/')
  const { exports } = JSON.parse(read(root, 'packages', name, 'package.json'))
  return join(root, 'packages', name, exports[['.', ...subpath].join('/')]['@celeriac/source'])
}

/** The exported values and types, each with the comment on its declaration, which is the one that an editor shows. */
function readComments(file) {
  const text = read(file)
  const comments = new Map()
  const declared =
    /(\/\*\*(?:(?!\*\/)[^])*\*\/\n)?^export (?:abstract |async )?(?:function|class|const|interface|type) (\w+)/gm
  for (const [, comment = '', name] of text.matchAll(declared))
    if (!comments.has(name)) comments.set(name, comment)
  for (const [, list, specifier] of text.matchAll(/^export (?:type )?(?:\*|\{([^}]*)\}) from '(.+)'/gm)) {
    const theirs = readComments(resolveSource(file, specifier))
    for (const name of list?.match(/\w+(?=\s*(?:,|$))/g) ?? theirs.keys())
      comments.set(name, theirs.get(name))
  }
  return comments
}

const comments = readComments(join(root, 'packages/tasks/src/index.ts'))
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
