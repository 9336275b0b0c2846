/** The built command, as `npm run build` leaves it, against its modules. */
import { isAscii } from 'node:buffer'
import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { stubServer } from '../cli-harness.ts'

const root = join(import.meta.dirname, '../../../..')
const command = join(root, 'apps/cli/bin/celeriac.cjs')
// An unknown CELERIAC_ variable, such as the test runner's, would load the library that suggests a spelling.
const env = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^(CELERIAC_|NODE_OPTIONS$)/.test(name)),
)
const node = (...args: string[]) =>
  promisify(execFile)(process.execPath, args, { cwd: root, env }).then(
    (ended) => ({ ...ended, code: 0 }),
    ({ stdout, stderr, code }: { stdout: string; stderr: string; code: number }) => ({
      stdout,
      stderr,
      code,
    }),
  )

beforeAll(async () => expect(await node('scripts/bundle-cli.mjs')).toMatchObject({ code: 0 }))

async function serveRuns(): Promise<string[]> {
  const server = await stubServer(() => ({ body: { items: [], next_cursor: null } }))
  onTestFinished(() => server.close())
  return ['runs', '--server', server.url, '--token', 't']
}

/** Runs the command after a preamble, and reports the files and built-in modules that it has loaded. */
async function observe(args: string[], preamble = '') {
  const program = `${preamble}
    process.argv.splice(1, 0, ${JSON.stringify(command)})
    process.on('exit', () => console.error(JSON.stringify([...Object.keys(require.cache), ...process.moduleLoadList])))
    const { Script } = require('node:vm')
    const run = Script.prototype.runInThisContext
    Script.prototype.runInThisContext = function () { console.log('from a bundle'); return run.call(this) }
    require(process.argv[1])`
  const { stdout, stderr } = await node('--eval', program, ...args)
  return { stdout, loaded: JSON.parse(stderr) as string[] }
}

/** Where the loader is always there, only a hook shows its use. Node.js 20 has no such hooks. */
const printEsModules = `require('node:module').registerHooks?.({ load(url, context, next) {
  const loaded = next(url, context)
  if (loaded.format === 'module') console.log(url)
  return loaded
} })`

test('listing runs starts from a bundle, and loads no library, no ES module and no fetch', async () => {
  const { stdout, loaded } = await observe(await serveRuns(), printEsModules)
  expect(stdout).toBe('from a bundle\nno runs\n')
  // Node.js 24.24 loads its ES module loader for every program.
  const always = JSON.parse((await node('--print', 'JSON.stringify(process.moduleLoadList)')).stdout)
  expect(
    loaded.filter(
      (name) =>
        !always.includes(name) &&
        /node_modules|undici|esm\/module_job|^NativeModule (crypto|child_process)$/.test(name),
    ),
  ).toEqual([])
})

test('a user id without a home folder can list runs', async () => {
  const preamble = `require('node:os').homedir = () => { throw new Error('uv_os_homedir returned ENOENT') }
    delete process.env.XDG_CONFIG_HOME`
  expect((await observe(await serveRuns(), preamble)).stdout).toContain('no runs')
})

test('a user id without a name is asked for one at login', async () => {
  const program = `require('node:os').userInfo = () => { throw new Error('uv_os_get_passwd returned ENOENT') }
    process.argv.splice(1, 0, ${JSON.stringify(command)})
    require(process.argv[1])`
  const [, ...server] = (await serveRuns()).slice(0, 3)
  expect((await node('--eval', program, 'login', ...server)).stderr).toContain('pass --username')
})

test('a dispatcher, such as that of a proxy, gets the request', async () => {
  // Node.js 26 has undici 8, which keeps its dispatcher under another symbol.
  const version = Number.parseInt(process.versions.undici) < 8 ? 1 : 2
  const preamble = `globalThis[Symbol.for('undici.globalDispatcher.${version}')] = { dispatch() { console.log('dispatched'); process.exit() } }`
  expect((await observe(await serveRuns(), preamble)).stdout).toContain('dispatched')
})

test.for(['runs --stat failed', 'validate examples/demo.yaml --json', 'rnus'])(
  'celeriac %s prints and exits as it does from its modules',
  async (line) => {
    const args = line.split(' ')
    const expected = await node('apps/cli/dist/main.js', ...args)
    expect(await node(command, ...args)).toEqual(expected)
    expect(await node('apps/cli/bin/celeriac.mjs', ...args)).toEqual(expected)
  },
)

/** A copy of the command's first files, whose `runProcess` has this body and which has no bundles. */
function copyLauncher(body: string, prefix = 'celeriac-launch-'): string {
  const folder = mkdtempSync(join(tmpdir(), prefix))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const path of ['package.json', 'bin', 'dist/launch', 'dist/client-commands.js'])
    cpSync(join(root, 'apps/cli', path), join(folder, path), { recursive: true })
  writeFileSync(join(folder, 'dist/run-process.js'), `export const runProcess = async () => ${body}`)
  return join(folder, 'bin/celeriac.cjs')
}

test('without bundles, the modules run and set the exit code', async () => {
  expect(await node(copyLauncher('5'), 'runs')).toMatchObject({ code: 5, stderr: '' })
})

test.for([
  ['celeriac-plain-', 'bundle', 6],
  ['celeriac-C#-', 'modules', 5],
])('a service in a folder named %s starts from its %s', async ([prefix, , code]) => {
  const launcher = copyLauncher('5', prefix)
  const bundle = join(launcher, '../../dist/bundles/full')
  mkdirSync(bundle, { recursive: true })
  writeFileSync(join(bundle, 'bundle.json'), JSON.stringify({ file: 'code.cjs', inputs: [] }))
  writeFileSync(join(bundle, 'code.cjs'), '(function (module) { module.exports.runProcess = async () => 6 })')
  expect(await node(launcher, 'standalone')).toMatchObject({ code, stderr: '' })
})

test('a command that can never finish does not exit as a success', async () => {
  expect(await node(copyLauncher('new Promise(() => {})'), 'runs')).toMatchObject({ code: 13 })
})

function readBundle(name: string): Buffer {
  const folder = join(root, 'apps/cli/dist/bundles', name)
  const { file } = JSON.parse(readFileSync(join(folder, 'bundle.json'), 'utf8'))
  return readFileSync(join(folder, file))
}

test('the bundles are ASCII, because they are read without decoding', () => {
  for (const name of ['client', 'full']) expect(isAscii(readBundle(name))).toBe(true)
})

test('services keep the names of error classes, and do not rename closures at run time', () => {
  const code = readBundle('full').toString().replaceAll('\n', '')
  const names = [...code.matchAll(/defineProperty\(this,"name",\{value:"(\w+)"/g)].map(([, name]) => name)
  expect(names).toEqual(expect.arrayContaining(['AppError', 'DrizzleQueryError']))
  expect(code.includes('__name(')).toBe(false)
})
