/**
 * The public surface of a checkout, as one sorted line per fact. A later release keeps its promise if it still has
 * every line, and requires no request field that the earlier one did not. The lines about Python come from
 * packages/operators/tests/python_surface.py, and pytest checks them.
 *
 * `npm run surface` replaces `released.txt` with the surface of this checkout, limited to what the manual shows.
 */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

export const releasedFile = join(import.meta.dirname, 'released.txt')

const readJson = (file) => JSON.parse(readFileSync(file, 'utf8'))
const load = (...path) => import(pathToFileURL(join(...path)).href)

export async function describeSurface(root: string): Promise<string[]> {
  const [cli, scheduler, worker] = await Promise.all(
    ['cli', 'scheduler', 'worker'].map((app) => load(root, 'apps', app, 'src/index.ts')),
  )
  const { errorCodes, warningCodes } = await load(root, 'packages/core/src/index.ts')
  const runtime = await load(root, 'packages/runtime/src/index.ts')
  const schemas = {
    scheduler: scheduler.schedulerConfigSchema,
    worker: worker.workerConfigSchema,
    client: cli.clientConfigSchema,
    call: cli.callConfigSchema,
  }
  const lines = [
    ...(await listExports(root)),
    ...listRoutes(scheduler.openApiDocument(scheduler.routes, cli.cliVersion)),
    ...(await listCommands(cli)),
    ...Object.entries(schemas).flatMap(([program, schema]) =>
      Object.values(schema).map(({ env }) => `setting ${program} ${env}`),
    ),
    ...Object.entries(errorCodes).map(([code, { status }]) => `error ${code} ${status}`),
    ...Object.values(warningCodes).flatMap((codes) => Object.keys(codes).map((code) => `warning ${code}`)),
    ...Object.entries(cli.exitCodes).map(([reason, { code }]) => `exit ${reason} ${code}`),
    ...listMigrations(join(root, 'packages/store/migrations')),
    ...listAlgorithms(await runtime.loadAlgorithms([runtime.builtinAlgorithmsDir()])),
  ]
  return [...new Set<string>(lines)].toSorted()
}

/** Drops the exports that the manual never names. Its generated pages show every other kind of fact. */
export function omitUndocumented(root: string, lines: readonly string[]): string[] {
  const pages = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((page) => page.endsWith('.md') && !/^(contributing|node_modules)\b/.test(page))
    .map((page) => join(root, 'docs', page))
  const words = new Set(
    [join(root, 'README.md'), ...pages].flatMap((page) => readFileSync(page, 'utf8').match(/\w+/g) ?? []),
  )
  return lines.filter((line) => {
    const [kind, , ...names] = line.split(/[ #]/)
    return kind !== 'export' || names.every((name) => words.has(name))
  })
}

async function listExports(root) {
  const { name, exports } = readJson(join(root, 'package.json'))
  const lines = []
  for (const [subpath, { '@celeriac/source': source }] of Object.entries(exports)) {
    if (source === undefined) continue
    const names = [...readExportedNames(root, join(root, source)), ...listMembers(await load(root, source))]
    lines.push(...names.map((each) => `export ${name}${subpath.slice(1)} ${each}`))
  }
  return lines
}

/** Reads the source text, because types do not exist at run time. */
function readExportedNames(root, file) {
  const text = readFileSync(file, 'utf8')
  const declared =
    /^export (?:declare |abstract |async )*(?:function\*?|class|const|interface|type) ([\w$]+)/gm
  return [
    ...[...text.matchAll(declared)].map(([, name]) => name),
    ...[...text.matchAll(/^export (?:type )?\{([^}]*)\}/gm)].flatMap(([, list]) =>
      list.split(',').flatMap((item) => /[\w$]+$/.exec(item.trim()) ?? []),
    ),
    ...[...text.matchAll(/^export (?:type )?\* from '(\.[^']+)'/gm)].flatMap(([, path]) =>
      readExportedNames(root, resolve(dirname(file), path)),
    ),
    ...[...text.matchAll(/^export \* from '@celeriac\/(\w+)'/gm)].flatMap(([, name]) =>
      readExportedNames(root, join(root, 'packages', name, 'src/index.ts')),
    ),
  ]
}

const isOwnClass = (value) => typeof value === 'function' && String(value).startsWith('class')

/** Every exported value, and the methods and getters of exported classes, inherited ones included. */
function* listMembers(module) {
  for (const [name, value] of Object.entries(module)) {
    yield name
    let prototype = typeof value === 'function' ? value.prototype : undefined
    while (isOwnClass(prototype?.constructor)) {
      for (const member of Object.getOwnPropertyNames(prototype))
        if (member !== 'constructor') yield `${name}#${member}`
      prototype = Object.getPrototypeOf(prototype)
    }
  }
}

function* listRoutes(document) {
  for (const [path, methods] of Object.entries(document.paths))
    for (const [method, { parameters = [], requestBody, responses }] of Object.entries(methods)) {
      const route = `${method.toUpperCase()} ${path}`
      yield `route ${route}`
      for (const parameter of parameters) {
        yield `accepts ${route} ${parameter.in}.${parameter.name}`
        if (parameter.required) yield `requires ${route} ${parameter.in}.${parameter.name}`
      }
      for (const [type, { schema }] of Object.entries(requestBody?.content ?? {})) {
        yield `accepts ${route} ${type}`
        for (const { field, isRequired, isChoice } of listFields(document, schema, type)) {
          yield `accepts ${route} ${field}`
          if (isRequired && !isChoice) yield `requires ${route} ${field}`
        }
      }
      for (const [status, { content = {} }] of Object.entries(responses).filter(([code]) => code < '400'))
        for (const { schema } of Object.values(content))
          for (const { field, isRequired } of listFields(document, schema, status))
            yield `${isRequired ? 'returns' : 'may-return'} ${route} ${field}`
    }
}

function* listFields(document, schema, path, references = [], isOneOfMany = false) {
  if (typeof schema !== 'object' || schema === null || references.includes(schema.$ref)) return
  if (schema.$ref !== undefined) {
    const steps = schema.$ref.split('/').slice(1)
    const target = steps.reduce((node, step) => node?.[step], document)
    yield* listFields(document, target, path, [...references, schema.$ref])
  }
  const hasChoices = (schema.anyOf ?? schema.oneOf ?? []).filter(({ required }) => required).length > 1
  for (const form of [schema.anyOf, schema.oneOf, schema.allOf].flatMap((forms) => forms ?? []))
    yield* listFields(document, form, path, references, hasChoices)
  yield* listFields(document, schema.items, `${path}[]`, references)
  yield* listFields(document, schema.additionalProperties, `${path}.*`, references)
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    // The only required field of an alternative chooses it, so a new one demands nothing of existing requests.
    const isChoice = isOneOfMany && schema.required?.length === 1
    yield { field: `${path}.${name}`, isRequired: schema.required?.includes(name) === true, isChoice }
    yield* listFields(document, property, `${path}.${name}`, references)
  }
}

async function listCommands({ buildProgram, commandsOf }) {
  const io = { out() {}, err() {}, paint: (_style, text) => text, isTty: false, columns: 100, rows: 40 }
  const program = await buildProgram({ io, signal: () => new AbortController().signal, end() {} })
  return [...commandsOf(program)].flatMap(([name, command]) => [
    `command ${name}`,
    ...command.aliases().map((alias) => `command ${name} as ${alias}`),
    ...command.options.flatMap(({ short, long }) =>
      [short, long].filter(Boolean).map((flag) => `flag ${name} ${flag}`),
    ),
  ])
}

function listAlgorithms(algorithms) {
  return algorithms
    .all()
    .flatMap(({ algo_name: name, params }) => [
      `algorithm ${name}`,
      ...Object.keys(params.properties ?? {}).map((param) => `accepts ${name} params.${param}`),
      ...(params.required ?? []).map((param) => `requires ${name} params.${param}`),
    ])
}

/** A database that has run a migration would never see an edit of it. */
function* listMigrations(folder) {
  for (const file of readdirSync(folder).filter((name) => name.endsWith('.sql'))) {
    const sql = readFileSync(join(folder, file), 'utf8').replaceAll('\r\n', '\n')
    yield `migration ${file} ${createHash('sha256').update(sql).digest('hex')}`
  }
}

/** The released lines that `current` breaks, and its new demands on requests that were complete. */
export function findBreaks(released: readonly string[], current: readonly string[]): string[] {
  const [before, now] = [new Set(released), new Set(current)]
  const isKept = (line) =>
    now.has(line) || line.startsWith('requires ') || now.has(line.replace(/^may-return /, 'returns '))
  const isNewDemand = (line) => {
    const [, owner, parent] = /^requires (.+) (\S+)\.[^.\s]+$/.exec(line) ?? []
    if (owner === undefined || before.has(line)) return false
    // A required field inside a new, optional object affects no existing request.
    return parent.includes('.')
      ? before.has(`accepts ${owner} ${parent.replace(/(\[\]|\.\*)+$/, '')}`)
      : before.has(`accepts ${owner} ${parent}`) ||
          (!parent.includes('/') && (before.has(`route ${owner}`) || before.has(`algorithm ${owner}`)))
  }
  return [
    ...released.filter((line) => !isKept(line)).map((line) => `removed: ${line}`),
    ...current.filter(isNewDemand).map((line) => `added: ${line}`),
  ]
}

if (process.argv[1] === import.meta.filename) {
  const root = resolve('.')
  const python = execFileSync(
    process.env['CELERIAC_PYTHON'] ?? '.venv/bin/python',
    ['packages/operators/tests/python_surface.py'],
    {
      env: { ...process.env, PYTHONPATH: join(root, 'packages/operators/src') },
      encoding: 'utf8',
    },
  )
  const lines = omitUndocumented(root, await describeSurface(root))
  const facts = [...lines, ...python.trimEnd().split('\n')].toSorted()
  const { version } = readJson(join(root, 'package.json'))
  const heading = `# The surface of ${version}. To break it on purpose, edit the line and put the upgrade step in CHANGELOG.md.`
  writeFileSync(releasedFile, `${[heading, ...facts].join('\n')}\n`)
}
