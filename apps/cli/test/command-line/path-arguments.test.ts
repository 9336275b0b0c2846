import type { Command } from 'commander'
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { buildProgram, commandHelp, commandsOf } from '../../src/index.ts'
import { problem, recordedIo, runCli, stubServer } from '../cli-harness.ts'

/** Every argument or option whose name or description has such a word is tested, unless it is listed below. */
const pathWords = /\b(files?|folders?|dir|director(y|ies)|paths?|modules?|interpreter)\b/i
const notPaths =
  /(-url|-token|--retention-.*|--code-role|--local-host|-size|--base-path|--format|--name|--escape|--rename|--member|--logfile|--pidfile|--statedb|--schedule|--workdir|--include|--config-module|--dataset|<name>)$/

/** These paths are written, so a command may accept them and go on until it finds the server or the database empty. */
const isWritten = (title: string): boolean => /(--out|--output|--save|(backup|pull) <folder>)$/.test(title)

interface PathArgument {
  readonly title: string
  readonly lineWith: (path: string) => string[]
}

function* listPathArguments(name: string, command: Command, seen: Set<string>): Generator<PathArgument> {
  const words = name.split(' ')
  const example = commandHelp[name]!.examples[0]!.split(' ').slice(words.length + 1)
  // The first example supplies the options that the command needs. Its settings could name real servers.
  const required = command.options.flatMap((option) => {
    const at = example.indexOf(option.long!)
    if (at === -1 || !option.required || 'setting' in option || isWritten(option.long!)) return []
    return [option.long!, example[at + 1]!.replace(/.*\.csv$/, 'good.csv')]
  })
  const operands = command.registeredArguments.map((argument, index) => {
    const title = `${name} <${argument.name()}>`
    const isPath = pathWords.test(`${argument.name()} ${argument.description}`) && !notPaths.test(title)
    const valid = /file\b(?!:)/.test(`${title} ${argument.description}`) ? 'good.csv' : `good-${index}`
    const isGiven = example.slice(0, index + 1).every((word) => !word.startsWith('-'))
    return { title, isPath, value: isPath ? [valid] : isGiven ? example.slice(index, index + 1) : [] }
  })
  const values = operands.map(({ value }) => value)
  for (const [index, { title, isPath }] of operands.entries())
    if (isPath)
      yield { title, lineWith: (path) => [...words, ...values.with(index, [path]).flat(), ...required] }
  for (const option of command.options) {
    const text = `${option.flags} ${option.description}`
    if (!(option.required || option.optional) || !pathWords.test(text) || notPaths.test(option.long!))
      continue
    // The same code reads a setting for every command that has it.
    if (seen.has(text)) continue
    if (text.includes('(CELERIAC_')) seen.add(text)
    const prefix = text.includes('name=module') ? 'gpu=' : ''
    yield {
      title: `${name} ${option.long}`,
      lineWith: (path) => [...words, ...values.flat(), ...required, option.long!, prefix + path],
    }
  }
}

const program = await buildProgram({ io: recordedIo(), signal: () => AbortSignal.abort(), end: () => {} })
const seen = new Set<string>()
const pathArguments = [...commandsOf(program)].flatMap(([name, command]) => [
  ...listPathArguments(name, command, seen),
])

const server = await stubServer(() => problem(404, 'NOT_FOUND_RUN', 'the stub has nothing'))
afterAll(() => server.close())

const home = process.cwd()
let scratch = ''
beforeEach(() => {
  scratch = mkdtempSync(join(tmpdir(), 'celeriac-paths-'))
  process.chdir(scratch)
  for (const folder of ['slip-folder', 'good-0', 'good-0/runs', 'good-1']) mkdirSync(folder)
  // This makes `good-0` an artifact store.
  writeFileSync('good-0/runs/log', '')
  writeFileSync('good.csv', 'a,b\n1,2\n')
  writeFileSync('slip-locked.js', 'a,b\n1,2\n', { mode: 0 })
  for (const path of ['.', 'good.csv', 'good-0', 'good-0/runs', 'good-0/runs/log', 'good-1'])
    chmodSync(path, 0o777)
  for (const name of Object.keys(process.env)) if (name.startsWith('CELERIAC_')) vi.stubEnv(name, undefined)
  vi.stubEnv('CELERIAC_SERVER', server.url)
  vi.stubEnv('CELERIAC_API_TOKEN', 't'.repeat(40))
  // No case should get as far as running Python, let alone installing it.
  vi.stubEnv('CELERIAC_PYTHON', join(scratch, 'no-python'))
  vi.stubEnv('CELERIAC_HTTP_PORT', '0')
  vi.stubEnv('XDG_CONFIG_HOME', scratch)
})
afterEach(() => {
  vi.unstubAllEnvs()
  process.chdir(home)
  rmSync(scratch, { recursive: true })
})

/** Root can read every file, so it becomes the user `nobody` for the time of the command. */
async function runUnprivileged(line: readonly string[]): ReturnType<typeof runCli> {
  const isRoot = process.geteuid!() === 0
  if (isRoot) process.seteuid!(65_534)
  try {
    expect(() => readFileSync('slip-locked.js')).toThrow('EACCES')
    return await runCli(...line)
  } finally {
    if (isRoot) process.seteuid!(0)
  }
}

function expectHandled(title: string, { code, err }: Awaited<ReturnType<typeof runCli>>): void {
  expect(code, err).not.toBe(70)
  expect(err).not.toMatch(/^\s+at .*:\d+:\d+|undefined/m)
  if (code !== 0)
    expect(err).toMatch(isWritten(title) ? /slip-|stub has nothing|holds no installation/ : /slip-/)
}

test('the declarations yield arguments, options and settings', () => {
  expect(pathArguments.map(({ title }) => title)).toEqual(
    expect.arrayContaining(['datasets add <file>', 'models register --sample', 'standalone --config']),
  )
})

describe.each(pathArguments)('$title', ({ title, lineWith }) => {
  // A missing or empty folder is valid for these settings, and a whole platform would start.
  const paths = title.endsWith('-dir') ? [] : ['./slip-missing/x.js', './slip-folder']
  for (const path of paths)
    test(`accepts ${path} or names it`, async () => expectHandled(title, await runCli(...lineWith(path))))

  // Vitest reads modules in its main process. Under root, `--import` and `--executor` thus fail on the file's content.
  test('names an unreadable file', async () => {
    const result = await runUnprivileged(lineWith('./slip-locked.js'))
    expect(result.code).not.toBe(0)
    expectHandled(title, result)
  })
})

test.each([
  ['datasets add irs.csv', 3, 'no such file: irs.csv'],
  ['datasets add good.csv/a.csv', 2, 'cannot use good.csv/a.csv'],
  ['datasets download 1 --out none/a.csv', 3, 'there is no folder none'],
  ['standalone --import slip-locked', 78, 'no file or package slip-locked; did you mean slip-locked.js?'],
])('%s exits with %i and says %s', async (line, code, message) => {
  expect(await runCli(...line.split(' '))).toMatchObject({ code, err: expect.stringContaining(message) })
})
