/** A service and the modules that it loads must get the same classes and state, whichever entries these import. */
import { execFile } from 'node:child_process'
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { listNodes } from '../../../../test/support/nodes.ts'
import { asPacked, cliPath, root } from '../../../../test/support/processes.ts'

const chunks = join(root, 'apps/cli/dist/bundles/chunks')
let project: string

beforeAll(() => {
  project = mkdtempSync(join(tmpdir(), 'celeriac-one-copy-'))
  mkdirSync(join(project, 'node_modules'))
  symlinkSync(root, join(project, 'node_modules/celeriac'))
  for (const name of ['@celeriac', 'zod', 'tsx'])
    symlinkSync(join(root, 'node_modules', name), join(project, 'node_modules', name))
})

afterAll(() => rmSync(project, { recursive: true }))

const node = (...args: string[]) =>
  promisify(execFile)(process.execPath, args, { cwd: project, env: { PATH: process.env.PATH } })

/** The inspector lists every script of its thread. Each copy of Celeriac has one that defines `AppError`. */
const reportCopies = `
  const session = new (process.getBuiltinModule('node:inspector').Session)()
  const scripts = []
  session.connect()
  session.on('Debugger.scriptParsed', ({ params }) => scripts.push(params))
  session.post('Debugger.enable')
  for (const { scriptId, url } of scripts.filter((script) => /\\/dist\\//.test(script.url)))
    session.post('Debugger.getScriptSource', { scriptId }, (_, { scriptSource }) => {
      if (/class\\sAppError\\sextends|AppError\\s?=\\s?class\\b/.test(scriptSource))
        process.getBuiltinModule('node:fs').writeSync(1, url.includes('/chunks/') ? 'chunks ' : 'modules ')
    })
  process.exit(0)`

const entries = [
  'celeriac',
  'celeriac/testing',
  'celeriac/executors',
  'celeriac/contracts',
  'celeriac/client',
]
const imports = entries.map((entry) => `import '${entry}'\n`).join('')

test.for([
  ['tasks.mjs', 'chunks', imports],
  ['tasks.cjs', 'chunks', entries.map((entry) => `require('${entry}')\n`).join('')],
  ['tasks.mts', 'chunks', imports],
  ['workspace.mjs', 'modules', "await import('@celeriac/tasks')"],
  ['mixed.mjs', 'modules', `${imports}import '@celeriac/executors'`],
])('a worker and %s share one copy, the %s', async ([file, copy, header]) => {
  writeFileSync(join(project, file), `${header}\n${reportCopies}`)
  const flags = copy === 'chunks' ? [asPacked] : []
  expect((await node(...flags, cliPath, 'worker', '--import', file)).stdout).toBe(`${copy} `)
})

test.for(['task list', 'queue counts celery', 'schedules list'])(
  '%s loads the TypeScript that a worker loads',
  async (command) => {
    writeFileSync(join(project, 'first.mjs'), '')
    writeFileSync(join(project, 'typed.mts'), "console.log('loaded' as string); process.exit(0)")
    const { stdout } = await node(cliPath, ...command.split(' '), '--import', './first.mjs,./typed.mts')
    expect(stdout).toBe('loaded\n')
  },
)

test('a worker that is debugged in its source files loads no compiled copy', async () => {
  writeFileSync(join(project, 'source.mjs'), `import 'celeriac'\nconsole.log('loaded')\n${reportCopies}`)
  const flags = ['--import', 'tsx', '--conditions=@celeriac/source']
  // Packing makes the compiled files import each other by path, which no condition can redirect.
  const launcher = join(root, 'apps/cli/src/launch/launch.ts')
  expect((await node(...flags, launcher, 'worker', '--import', 'source.mjs')).stdout).toBe('loaded\n')
})

test('in a checkout, a program gets the same classes from the package and from its workspaces', async () => {
  const program = "require('celeriac').Reject === require('@celeriac/tasks').Reject"
  expect((await node('--print', program)).stdout).toBe('true\n')
})

test.for(['spawnProcess', 'spawnThread'])('a child of %s and its tasks share one copy', async (spawn) => {
  writeFileSync(join(project, 'child.mjs'), `import 'celeriac'\n${reportCopies}`)
  writeFileSync(
    join(project, 'parent.mjs'),
    `import { ${spawn} as spawn } from 'celeriac'
    spawn()({ onFrame() {}, onExit() {} }).send(JSON.stringify({ kind: 'load', modules: ['./child.mjs'] }))`,
  )
  expect((await node(asPacked, 'parent.mjs')).stdout).toBe('chunks ')
})

test('Node.js and bundlers get the same exports, and classes keep their names', async () => {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const joined = Object.values(exports).filter((entry) => entry.module !== undefined)
  const describe = async (condition: string) => {
    const files = joined.map((entry) => join(root, entry[condition]))
    const program = `for (const file of process.argv.slice(1))
      for (const [name, value] of Object.entries(require(file)))
        console.log(name, /^class\\b/.test(typeof value === 'function' && value) ? value.name : typeof value)`
    return (await node('--eval', program, ...files)).stdout
  }
  expect(await describe('@celeriac/chunks')).toBe(await describe('module'))
})

test('a worker loads few chunks, which use the installed zod and leave out the document parser', () => {
  const loaded = new Set(['cli.js'])
  let code = ''
  for (const file of loaded) {
    const text = readFileSync(join(chunks, file), 'utf8')
    for (const [, name] of text.matchAll(/(?:from|import)\s*"\.\/([^"]+)"/g)) loaded.add(name)
    code += text
  }
  expect(loaded.size).toBeLessThan(25)
  expect(code).toMatch(/function\sstartDistributedWorker\(/)
  expect(code).toMatch(/from\s*"zod"/)
  expect(/function\sparseDagDocument\(/.test(code)).toBe(false)
})

test('a current Node.js caches compiled modules, unless other users can open the cache', async () => {
  const newest = (await listNodes()).at(-1)!
  const cache = join(project, `modules.${process.geteuid!()}.cache`)
  const loadAndCount = async (name: string) => {
    writeFileSync(join(project, name), 'export default 1')
    const program = `require(process.argv[1]).enableModuleCache(process.cwd()); import('./${name}')`
    const loader = join(root, 'apps/cli/dist/launch/load-bundle.js')
    await promisify(execFile)(newest, ['--eval', program, loader], { cwd: project, env: {} })
    return readdirSync(cache, { recursive: true, withFileTypes: true }).filter((each) => each.isFile()).length
  }

  expect(await loadAndCount('first.mjs')).toBe(1)
  expect(await loadAndCount('second.mjs')).toBe(2)
  chmodSync(cache, 0o750)
  expect(await loadAndCount('third.mjs')).toBe(2)
})

test('a worker has turned that cache on when it imports its tasks', async () => {
  const program = "console.log(require('node:module').getCompileCacheDir()); process.exit(0)"
  writeFileSync(join(project, 'cached.cjs'), program)
  const args = [asPacked, cliPath, 'worker', '--import', 'cached.cjs']
  const { stdout } = await promisify(execFile)((await listNodes()).at(-1)!, args, { cwd: project, env: {} })
  expect(stdout).toContain(`modules.${process.geteuid!()}.cache`)
})
