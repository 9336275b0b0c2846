import { execFile } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { readFileSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { flagOf } from '@celeriac/runtime/config'
import { Command } from 'commander'
import { expect, onTestFinished, test } from 'vitest'
import { clientCommands } from '../../src/client-commands.ts'
import { chooseBundle } from '../../src/launch/choose-bundle.ts'
import { standaloneConfigSchema } from '../../src/services/standalone-config.ts'
import { recordedIo } from '../cli-harness.ts'

test('each group of client commands is listed under the names that it adds', async () => {
  for (const [names, load] of clientCommands) {
    const program = new Command()
    const add = await load()
    add(program, { io: recordedIo(), signal: () => AbortSignal.abort(), end: () => {} })
    expect(program.commands.flatMap((command) => [command.name(), ...command.aliases()])).toEqual(names)
  }
})

test('client commands and services start from their bundles, with a cache for each command', () => {
  expect(chooseBundle(['runs', '--config', 'c.json'], {}, [])).toEqual({ bundle: 'client', cache: 'runs' })
  expect(chooseBundle(['runs', '--help'], {}, [])).toEqual({ bundle: 'client', cache: 'help' })
  expect(chooseBundle(['standalone'], {}, [])).toEqual({ bundle: 'full', cache: 'standalone' })
  expect(chooseBundle(['../typo'], {}, [])).toEqual({ bundle: 'full', cache: 'other' })
})

test('a service with its own heap size has its own cache', () => {
  const flag = '--max-old-space-size=4096'
  expect(chooseBundle(['worker'], { NODE_OPTIONS: flag }, [])).toMatchObject({ cache: 'other-sized' })
  expect(chooseBundle(['standalone'], {}, [flag])).toMatchObject({ cache: 'standalone-sized' })
})

test.for(['import', 'executor'] as const)(
  'a service that may load modules by --%s starts from the code that they import, also with a loader',
  (name) => {
    const exported = { bundle: 'exported' }
    expect(chooseBundle(['worker', flagOf(name), 'x'], {}, ['--import', 'tsx'])).toEqual(exported)
    expect(chooseBundle(['worker', flagOf(name), 'x'], {}, [])).toEqual(exported)
    expect(chooseBundle(['worker', `${flagOf(name)}=x`], {}, [])).toEqual(exported)
    expect(chooseBundle(['worker'], { [standaloneConfigSchema[name].env]: 'x' }, [])).toEqual(exported)
    expect(chooseBundle(['worker', '--config', 'c.json'], {}, [])).toEqual(exported)
    expect(chooseBundle(['worker'], { CELERIAC_CONFIG: 'c.json' }, [])).toEqual(exported)
  },
)

test.for(['/ci/C#', '/ci/feature%2Fx', '/ci/why?'])(
  'a service that is installed in %s uses no bundle',
  (folder) => {
    expect(chooseBundle(['standalone'], {}, [], folder)).toBeNull()
    expect(chooseBundle(['runs'], {}, [], folder)).not.toBeNull()
  },
)

test('loaders and debuggers get the modules themselves', () => {
  expect(chooseBundle(['runs'], { NODE_OPTIONS: '--import tsx' }, [])).toBeNull()
  expect(chooseBundle(['runs'], {}, ['--inspect-brk'])).toBeNull()
  expect(chooseBundle(['runs'], { NODE_OPTIONS: '--max-old-space-size=512' }, [])).not.toBeNull()
})

/** A bundle that exports a word. V8 compares only the length of a source, so a cache that is used shows its old word. */
function createBundle() {
  const folder = mkdtempSync(join(tmpdir(), 'celeriac-bundle-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const write = (word: string) =>
    writeFileSync(join(folder, 'code.cjs'), `(function (module) { module.exports = '${word}' })`)
  write('old')
  writeFileSync(join(folder, 'bundle.json'), JSON.stringify({ file: 'code.cjs', inputs: ['input'] }))
  const loader = new URL('../../dist/launch/load-bundle.js', import.meta.url)
  const program = `const { loadBundle } = await import('${loader.href}')
    console.log(loadBundle(process.argv[1], process.argv[2]))`
  const load = async (cache = 'runs') => {
    const args = ['--input-type=module', '--eval', program, folder, cache]
    const { stdout, stderr } = await promisify(execFile)(process.execPath, args)
    return (stdout + stderr).trim()
  }
  const findCache = () =>
    join(
      folder,
      readdirSync(folder).find((name) => name.endsWith('.cache'))!,
    )
  return { folder, write, load, findCache }
}

test('compiled code is cached, unless others can write the cache or it is damaged', async () => {
  const { write, load, findCache } = createBundle()
  expect(await load()).toBe('old')
  write('new')
  expect(await load()).toBe('old')
  chmodSync(findCache(), 0o664)
  expect(await load()).toBe('new')
  expect(statSync(findCache()).mode & 0o022).toBe(0)
  writeFileSync(findCache(), readFileSync(findCache(), 'latin1').replaceAll('new', 'bad'), 'latin1')
  expect(await load()).toBe('new')
  writeFileSync(findCache(), 'damaged')
  expect(await load()).toBe('new')
})

test('a cache that cannot be written is harmless, and leaves nothing behind', async () => {
  const { folder, load } = createBundle()
  mkdirSync(join(folder, `code.cjs.runs.${process.version}-${process.arch}.cache`))
  const before = readdirSync(folder)
  expect(await load()).toBe('old')
  expect(readdirSync(folder)).toEqual(before)
})

test('a bundle that is older than a compilation is not used', async () => {
  const { folder, load } = createBundle()
  writeFileSync(join(folder, 'input'), '')
  utimesSync(join(folder, 'bundle.json'), 1, 1)
  expect(await load()).toBe('null')
})
