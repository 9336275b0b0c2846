import * as api from '@celeriac/contracts/http'
import type { Command } from 'commander'
import { expect, test } from 'vitest'
import * as backup from '../../src/backup/manifest.ts'
import { buildProgram, commandHelp, commandsOf, jsonOutputs } from '../../src/index.ts'
import * as local from '../../src/json-schemas.ts'
import { recordedIo, runCli } from '../cli-harness.ts'

const program = await buildProgram({
  io: recordedIo(),
  signal: () => new AbortController().signal,
  end: () => undefined,
})
const all = new Map(commandsOf(program))
const leaves = [...all].filter(([, command]) => command.commands.length === 0)
const leaf = (name: string): Command => {
  const command = all.get(name)
  if (command === undefined) throw new Error(`there is no command ${name}`)
  return command
}

test('every command has a group and examples, and no others have', () => {
  expect([...all.keys()].toSorted()).toEqual(Object.keys(commandHelp).toSorted())
  const incomplete = Object.entries(commandHelp).filter(
    ([, { group, examples }]) => group === '' || examples.length === 0,
  )
  expect(incomplete).toEqual([])
})

/** The words of a shell line, without what the shell itself takes: variables before it and redirections. */
const wordsOf = (line: string): string[] =>
  [...line.replace(/ [<>] \S+$/, '').matchAll(/'([^']*)'|(\S+)/g)]
    .map(([, quoted, plain]) => quoted ?? plain ?? '')
    .filter((word, index, words) => !(index < words.indexOf('celeriac') && word.includes('=')))

const examples = Object.entries(commandHelp).flatMap(([name, help]) =>
  help.examples.map((line) => [name, line] as const),
)

test.each(examples)('the example of %s is a valid command line: %s', async (name, line) => {
  const [first, ...words] = wordsOf(line)
  expect(first).toBe('celeriac')
  // The example of a group is one of its commands.
  const command = [...all.keys()].filter((key) => `${words.join(' ')} `.startsWith(`${key} `)).at(-1) ?? ''
  expect(command === name || command.startsWith(`${name} `)).toBe(true)
  const { operands, unknown } = leaf(command).parseOptions(words.slice(command.split(' ').length))
  expect(unknown).toEqual([])
  const args = leaf(command).registeredArguments
  expect(operands.length).toBeGreaterThanOrEqual(args.filter(({ required }) => required).length)
  if (args.at(-1)?.variadic !== true) expect(operands.length).toBeLessThanOrEqual(args.length)
  for (const { long, mandatory } of leaf(command).options) if (mandatory) expect(line).toContain(long)
})

test('every command takes --json, and says what it prints then', () => {
  for (const [name, command] of leaves) {
    expect([name, command.options.some(({ long }) => long === '--json')]).toEqual([name, true])
    expect(Object.keys(jsonOutputs)).toContain(name)
  }
  for (const key of Object.keys(jsonOutputs)) {
    const [name = '', option] = key.split(/ (?=--|<)/)
    expect(all.has(name)).toBe(true)
    if (option?.startsWith('--')) expect(leaf(name).options.map(({ long }) => long)).toContain(option)
  }
})

test('the name of a schema means only one schema', () => {
  const names = [api, backup, local].flatMap((schemas) => Object.keys(schemas))
  expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([])
})

test('the first screen has about ten commands and one example, and fits a small terminal', async () => {
  const { code, err } = await runCli()
  expect(code).toBe(2)
  const lines = err.split('\n')
  expect(lines.length).toBeLessThanOrEqual(40)
  for (const line of lines) expect(line.length).toBeLessThanOrEqual(80)
  expect(err.match(/(?<=^ {2})[a-z]+(?= {2})/gm)?.join(' ')).toBe(
    'train predict models demo init run runs experiments standalone console worker call',
  )
  expect(err).toMatch(/celeriac train members\.csv .*\n +celeriac predict renew new/)
  for (const word of ['--help', 'help']) expect((await runCli(word)).out).toBe(err)
})

test('--help-all lists every command, in groups, within the width of the terminal', async () => {
  const { code, out } = await runCli('--help-all')
  expect(code).toBe(0)
  for (const text of ['Services:', 'Runs:', 'Data and models:', 'Fleet:', 'Tasks:', 'Exit codes:'])
    expect(out).toContain(text)
  for (const command of program.commands.filter(({ traits }) => !traits?.hidden))
    expect(out).toMatch(new RegExp(`^  ${command.name()}[ |]`, 'm'))
  for (const line of out.split('\n')) expect(line.length).toBeLessThanOrEqual(100)
})

test.each([...all])('%s has few options in --help, and --help-all adds the rest', async (name, command) => {
  const listOptions = async (flag: string) =>
    (await runCli(...name.split(' '), flag)).out.match(/(?<=^ {2})-\S+( \S+)*/gm) ?? []
  const [common, full] = [await listOptions('--help'), await listOptions('--help-all')]
  expect(common.length, 'declare its commonOptions').toBeLessThanOrEqual(16)
  expect(full.slice(0, common.length)).toEqual(common)
  for (const { flags, hidden } of command.options) if (!hidden) expect(full).toContain(flags)
  for (const flag of command.helpTraits.commonFlags ?? []) expect(common.join(' ').split(' ')).toContain(flag)
})

test('the help of a command ends with its examples', async () => {
  const { code, out } = await runCli('run', '--help')
  expect(code).toBe(0)
  expect(out).toContain('Examples:\n  celeriac run examples/demo.yaml --watch')
})

test('the demo takes every option of standalone', () => {
  expect(leaf('demo').options).toHaveLength(leaf('standalone').options.length)
})

test.each([[['--port', '9000']], [['--port=9001']]])('%j sets the HTTP port', (args) => {
  leaf('scheduler').parseOptions(args)
  expect(leaf('scheduler').opts()['httpPort']).toBe(args.join('').slice(-4))
})

test.each([
  [['stauts'], 'status'],
  [['datasets', 'lst'], 'list'],
  [['runs', '--sate', 'failed'], '--state'],
  [['standalone', '--oidc-isuer'], '--oidc-issuer'],
  [['start'], 'standalone'],
  [['standalone', '--app=tasks'], '--import'],
])('%j suggests %s', async (args, suggestion) => {
  const { code, err } = await runCli(...args)
  expect(code).toBe(2)
  expect(err).toContain(`Did you mean ${suggestion}?`)
})

test("Celery's other commands are told where to go", async () => {
  expect(await runCli('-A', 'tasks', 'status')).toMatchObject({
    code: 2,
    err: expect.stringContaining('Keep celery for status'),
  })
})

test.each([
  ['read_csv', 'read_file'],
  ['RandomForestClassifier', 'random_forest'],
  ['LogisticRegression', 'logistic_regression'],
  ['merge', 'join'],
  ['gbtd', 'gbdt'],
])('the algorithm %s suggests %s', async (name, meant) => {
  expect((await runCli('algorithms', name)).err).toContain(`did you mean ${meant}?`)
})
