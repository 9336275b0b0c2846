import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { findCycles } from './cycles.ts'
import { checkImport, listImports, workspaceOrder } from './layers.ts'

const root = join(import.meta.dirname, '../..')
const read = (path) => readFileSync(join(root, path), 'utf8')
const listSources = (folder) =>
  readdirSync(join(root, folder, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.tsx?$/.test(name))
    .map((name) => `${folder}/src/${name}`)
const workspaces = ['apps', 'packages']
  .flatMap((parent) => readdirSync(join(root, parent)).map((name) => `${parent}/${name}`))
  .filter((folder) => existsSync(join(root, folder, 'package.json')))

test('every workspace has a place in the order', () => {
  expect(workspaceOrder.flat()).toEqual(
    expect.arrayContaining(workspaces.map((folder) => folder.split('/')[1])),
  )
})

test.each(workspaces)('%s imports only what is below it and declared', (folder) => {
  const { dependencies, devDependencies } = JSON.parse(read(`${folder}/package.json`))
  // The console is bundled, so it needs nothing at run time.
  const declared = Object.keys((folder === 'apps/web' ? devDependencies : dependencies) ?? {})
  const imports = listSources(folder).flatMap((file) =>
    listImports(read(file)).map((module) => [file, module]),
  )
  expect(imports).not.toEqual([])
  const faults = imports.flatMap(([file, module]) => {
    const reason = checkImport(file, module, declared)
    return reason === null ? [] : [`${file} imports ${module}: ${reason}`]
  })
  expect(faults).toEqual([])
})

test.each(workspaces)('%s has no import cycle', (folder) => {
  expect(findCycles(new Map(listSources(folder).map((file) => [file, read(file)])))).toEqual([])
})

test.each([
  "import { a } from '../a.ts'",
  "import type { A } from '../a.ts'",
  "export type { A } from '../a.ts'",
  "type A = import('../a.ts').A",
  "await import('../a.ts')",
])('%s closes a cycle', (text) => {
  const sources = new Map([
    ['index.ts', "import './a.ts'\nimport './b.ts'"],
    ['a.ts', "import './b.ts'"],
    ['b.ts', "import './deep/c.ts'"],
  ])
  expect(findCycles(sources)).toEqual([])
  expect(findCycles(sources.set('deep/c.ts', text))).toEqual(['a.ts -> b.ts -> deep/c.ts -> a.ts'])
})

test.each([
  'apps/scheduler',
  'packages/workflows',
  'packages/task-history',
  'packages/fleet',
  'packages/engine',
  'packages/dag',
])('%s has no means to run the code of a user or to open a model', (folder) => {
  const means = [
    /'(node:)?(child_process|vm)'/,
    /'@celeriac\/(tasks|executors|python|python-pool|queue\/worker|serving\/(scoring|worker))\b/,
    /\b(loadTaskApp|importTaskApp|spawnProcess|spawnThread|eval|Function)\(/,
    /\bimport\((?!\s*'[^']+'\s*\))/,
  ]
  const files = listSources(folder)
  expect(files).not.toEqual([])
  expect(files.filter((file) => means.some((pattern) => pattern.test(read(file))))).toEqual([])
})

test('every form of import is found', () => {
  const text = [
    "import type { A } from 'a'",
    "import {\n  b,\n} from 'b'",
    "export * from 'c'",
    "import 'd'",
    "const e = await import('e')",
  ]
  expect(listImports(text.join('\n'))).toEqual(['a', 'b', 'c', 'd', 'e'])
})

test.each([
  ['packages/core/src/a.ts', 'zod', 'core imports nothing'],
  ['packages/celery/src/a.ts', 'node:fs', 'no I/O'],
  ['packages/dag/src/a.ts', 'node:buffer', 'browser'],
  ['packages/contracts/src/a.ts', '@celeriac/celery', 'browser'],
  ['packages/contracts/src/a.ts', '@celeriac/runtime/http', 'runtime is not below contracts'],
  ['packages/store/src/a.ts', '@celeriac/broker', 'broker is not below store'],
  ['packages/broker/src/a.ts', '@celeriac/store', 'Store port'],
  ['packages/engine/src/a.ts', 'drizzle-orm/pg-core', 'drivers'],
  ['packages/queue/src/a.ts', 'amqplib', 'drivers'],
  ['packages/workflows/src/a.ts', '@celeriac/serving/worker', 'no worker code'],
  ['packages/executors/src/a.ts', '@celeriac/fleet', 'runs in the scheduler'],
  ['packages/engine/src/a.ts', 'undeclared/part', 'undeclared is not in package.json'],
  ['packages/engine/src/a.ts', '../../core/src/a.ts', 'by its name'],
  ['packages/serving/src/gateway/a.ts', '../scoring/a.ts', 'share only messages'],
  ['apps/worker/src/a.ts', '@celeriac/store', 'workers need no database'],
  ['apps/worker/src/a.ts', '@celeriac/scheduler', 'scheduler is not below worker'],
  ['apps/cli/src/a.ts', '@celeriac/testkit', 'testkit is not below cli'],
  ['apps/scheduler/src/http/a.ts', '../accounts/a.ts', 'accounts is not below http'],
  ['apps/scheduler/src/dags/a.ts', '../datasets/a.ts', 'datasets is not below dags'],
  ['apps/scheduler/src/api/a.ts', '../config.ts', 'config.ts is not below api'],
  ['apps/scheduler/src/api/a.ts', '../unlisted/a.ts', 'unlisted is not below api'],
  ['apps/scheduler/src/unlisted/a.ts', '../http/a.ts', 'http is not below unlisted'],
])('%s may not import %s', (file, module, reason) => {
  expect(checkImport(file, module, [])).toContain(reason)
})
