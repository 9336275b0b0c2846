// Joins the compiled modules of the command into the bundles that `apps/cli/src/launch` starts from, and into the chunks
// that the package exports. Run it after `tsc -b`.
import { build } from 'esbuild'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import { utimesSync, writeFileSync } from 'node:fs'
import { createRequire, isBuiltin } from 'node:module'
import { basename, dirname, join, relative, sep } from 'node:path'
import { pathToFileURL } from 'node:url'
import { shippedWorkspaces } from './shipped-workspaces.mjs'

const root = join(import.meta.dirname, '..')
/** Libraries of many modules that read no files of their own. Network libraries stay out, so that users can update them. */
const inlined =
  /^(@celeriac|@msgpack|ajv|cli-table3|commander|croner|drizzle-orm|fflate|js-yaml|pino|prom-client|string-width|suncalc|uuid|zod)(\/|$)/
/** Drizzle imports them. */
const drivers = /^(pg|@electric-sql\/pglite)$/
/** Commands that `findClientCommands` does not list. */
const otherCommands = /^\.\/commands\/(\w+\/)?(services|worker|demo|setup|compute|tasks|completion)\.js$/
const library = './packages/tasks/dist/index.js'
/** The modules that every caller loads, and those that every worker loads. */
const loadedAnyway = {
  'with-library': [library],
  'with-worker': [
    library,
    './apps/cli/dist/run-process.js',
    './apps/cli/dist/commands/workers/worker.js',
    './apps/worker/dist/start-worker.js',
  ],
}
/** These entries run without the library. */
const lightEntries = /contracts.dist.index\.js$|lease-thread-main\.js$/
const workspaceFile = /^(apps|packages)[\\/][^\\/]+[\\/]dist[\\/].*\.js$/
const common = {
  absWorkingDir: root,
  bundle: true,
  write: false,
  platform: 'node',
  target: 'node20.19',
  tsconfigRaw: '{}',
  legalComments: 'eof',
  logLevel: 'warning',
  logLimit: 5,
}
const minified = { minifyWhitespace: true, lineLimit: 200 }

/**
 * Builds the bundles that are missing or stale.
 * @param {string} [destination] gets a folder for each bundle, and the launcher
 */
export async function bundleCli(destination = join(root, 'apps', 'cli', 'dist', 'bundles')) {
  const inputs = [
    ...[...shippedWorkspaces(root).values()].map(({ directory }) => join(directory, 'dist', '.tsbuildinfo')),
    join(root, 'package-lock.json'),
    import.meta.filename,
  ]
  for (const name of ['client', 'full']) {
    const folder = join(destination, name)
    const manifest = join(folder, 'bundle.json')
    if (inputs.every((input) => changedAt(input) <= changedAt(manifest))) continue
    // The manifest gets the time of the start, so a compilation that ends meanwhile makes the bundle stale.
    const startedAt = new Date(Date.now() + 1)
    const code = await bundle(folder, name === 'client')
    const file = `${createHash('sha256').update(code).digest('hex').slice(0, 16)}.cjs`
    mkdirSync(folder, { recursive: true })
    replaceFile(join(folder, file), code, startedAt)
    replaceFile(
      manifest,
      JSON.stringify({ file, inputs: inputs.map((input) => pathFrom(folder, input)) }),
      startedAt,
    )
    for (const old of readdirSync(folder))
      if (!old.startsWith(file) && !old.startsWith('bundle.json')) rmSync(join(folder, old), { force: true })
  }
  const chunks = join(destination, 'chunks')
  if (inputs.some((input) => changedAt(input) > changedAt(join(chunks, 'cli.js')))) await bundleChunks(chunks)
  const launcher = join(destination, 'launch.cjs')
  if (inputs.some((input) => changedAt(input) > changedAt(launcher))) {
    const startedAt = new Date(Date.now() + 1)
    replaceFile(launcher, await bundleLauncher(), startedAt)
  }
}

/** One CommonJS file for `bin/celeriac.cjs`. It is as deep as `launch.js`, so relative paths keep their meaning. */
async function bundleLauncher() {
  const { outputFiles } = await build({
    ...common,
    entryPoints: ['./apps/cli/dist/launch/launch.js'],
    format: 'cjs',
    external: ['../run-process.js', './commands/*'],
    define: { 'import.meta.url': '__filename', 'import.meta.dirname': '__dirname' },
  })
  return outputFiles[0].text
}

/**
 * Joins the command with the entries that Node.js gets from the packed package. A service that loads a user's modules
 * runs from these chunks, so that both have the same classes and state.
 */
async function bundleChunks(outdir) {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const exported = Object.values(exports)
    .filter((entry) => entry.module !== undefined)
    .map((entry) => [basename(entry['@celeriac/chunks'], '.js'), entry.module])
  const setup = (plugin) => {
    // Users pass us their schemas, so they must share zod with us.
    plugin.onResolve({ filter: /^zod(\/|$)/ }, () => ({ external: true }))
    // esbuild makes a chunk for each set of entries that share a module, and Node.js pays for each file. If every entry
    // and on-demand import also loads the modules that are loaded anyway, these stay together.
    plugin.onResolve({ filter: /^(\.|\/|@celeriac\/)/ }, ({ path, importer, kind }) => {
      if (kind !== 'entry-point' && !(kind === 'dynamic-import' && isOurs(importer))) return null
      const file = resolveFrom(importer || join(root, 'package.json'), path)
      if (lightEntries.test(file)) return null
      const isCommand = pathFrom(root, importer || file).startsWith('apps/')
      return { path: pathFrom(root, file), namespace: isCommand ? 'with-worker' : 'with-library' }
    })
    for (const [namespace, files] of Object.entries(loadedAnyway))
      plugin.onLoad({ filter: /./, namespace }, ({ path }) => ({
        contents: `${files.map((file) => `import '${file}';`).join('')} export * from './${path}'`,
        resolveDir: root,
      }))
    leaveLibrariesOut(plugin)
    plugin.onLoad({ filter: /\.[cm]?js$/ }, ({ path }) => {
      const text = keepClassNames(readFileSync(path, 'utf8'))
      if (!isOurs(path)) return { contents: text }
      const direct = bypassIndexes(text, path)
      return { contents: startsQueueEntries(path) ? direct : keepLocation(direct, pathFrom(outdir, path)) }
    })
  }
  const entryPoints = {
    ...Object.fromEntries(exported),
    ...findQueueEntries(),
    cli: './apps/cli/dist/run-process.js',
  }
  await writeChunks({ entryPoints, outdir }, setup)
}

/**
 * Replaces the files in `outdir` with ES modules that share their chunks.
 * @param {import('esbuild').BuildOptions & { outdir: string }} options
 * @param {import('esbuild').Plugin['setup']} setup
 */
export async function writeChunks(options, setup) {
  const startedAt = new Date(Date.now() + 1)
  // An ES module has no `require` for the CommonJS libraries in it, and other bundlers cannot follow one that we create.
  // An import of `node:http` reads all of its exports, and since Node.js 22 its `WebSocket` loads a whole HTTP client.
  const requireBuiltins = (plugin) => {
    plugin.onResolve({ filter: /^[^.]/ }, ({ path, kind }) =>
      (kind === 'require-call' && isBuiltin(path)) || path === 'node:http'
        ? { path, namespace: 'required' }
        : null,
    )
    plugin.onLoad({ filter: /./, namespace: 'required' }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule('${path}')`,
    }))
  }
  const result = await build({
    ...common,
    ...minified,
    ...options,
    format: 'esm',
    splitting: true,
    plugins: [
      { name: 'builtins', setup: requireBuiltins },
      { name: 'celeriac', setup },
    ],
  })
  if (result.warnings.length > 0) throw new Error('the chunks might not behave like their modules')
  // Entries come last, so that they never import a chunk that is missing.
  const entries = Object.keys(options.entryPoints)
  const rankOf = ({ path }) => entries.indexOf(basename(path, '.js'))
  const files = result.outputFiles.toSorted((a, b) => rankOf(a) - rankOf(b))
  mkdirSync(options.outdir, { recursive: true })
  // Minifying drops this comment, without which webpack warns of every import of a computed name.
  for (const { path, text } of files)
    replaceFile(
      path,
      text.replaceAll(/\bimport\((\w+)\)/g, 'import(/* webpackIgnore: true */ $1)'),
      startedAt,
    )
  const names = new Set(files.map(({ path }) => basename(path)))
  for (const old of readdirSync(options.outdir))
    if (old.endsWith('.js') && !names.has(old)) rmSync(join(options.outdir, old), { force: true })
  return result
}

/** The queue starts its children and threads from files named `*-main`, which it looks for beside itself. */
export function findQueueEntries() {
  const files = readdirSync(join(root, 'packages/queue/src'), { recursive: true, encoding: 'utf8' })
  return Object.fromEntries(
    files
      .filter((file) => file.endsWith('-main.ts'))
      .map((file) => [basename(file, '.ts'), join(root, 'packages/queue/dist', file.replace(/ts$/, 'js'))]),
  )
}

/** The queue uses its location only to find those entries, so it must look among the chunks. */
export const startsQueueEntries = (file) => pathFrom(root, file).startsWith('packages/queue/')

/** Imports each name from the module that defines it. Otherwise, a chunk would load every module that an index lists. */
const bypassIndexes = (text, importer) =>
  text.replaceAll(
    /^(import|export) \{([^}]+)\} from ['"](@celeriac\/[^'"]+|\.[^'"]*\/index\.js)['"]/gm,
    (_, keyword, list, index) =>
      [...list.matchAll(/([\w$]+)(?: as [\w$]+)?/g)]
        .map(
          ([item, name]) =>
            `${keyword} { ${item} } from ${JSON.stringify(`./${pathFrom(dirname(importer), findHome(name, index, importer))}`)}`,
        )
        .join(';'),
  )

function findHome(name, specifier, importer) {
  const file = resolveFrom(importer, specifier)
  const source = basename(file) === 'index.js' ? findSources(file).get(name) : undefined
  return source === undefined || !isOurs(resolveFrom(file, source)) ? file : findHome(name, source, file)
}

const resolveFrom = (importer, specifier) => createRequire(importer).resolve(specifier)

/** Like `adaptModule`, for an ES module. */
const keepLocation = (text, path) =>
  text
    .replaceAll('import.meta.url', `new URL(${JSON.stringify(path)}, import.meta.url).href`)
    .replaceAll(
      'import.meta.dirname',
      `process.getBuiltinModule('node:path').join(import.meta.dirname, ${JSON.stringify(dirname(path))})`,
    )

const leaveLibrariesOut = (plugin) =>
  plugin.onResolve({ filter: /^[^.]/ }, ({ path, importer }) => {
    const isLeftOut = isOurs(importer) ? !inlined.test(path) : drivers.test(path)
    return isLeftOut ? { external: true } : null
  })

const isOurs = (file) => workspaceFile.test(relative(root, file))
const changedAt = (file) => (existsSync(file) ? statSync(file).mtimeMs : 0)
export const pathFrom = (folder, file) => relative(folder, file).replaceAll(sep, '/')

/** Commands may be starting from these files. */
function replaceFile(file, text, time) {
  const draft = `${file}.${process.pid}`
  writeFileSync(draft, text)
  utimesSync(draft, time, time)
  renameSync(draft, file)
}

/** @param {string} folder where the bundle will be stored @param {boolean} isClient @returns {Promise<string>} its code */
export async function bundle(folder, isClient) {
  const setup = (plugin) => {
    leaveLibrariesOut(plugin)
    if (isClient) plugin.onResolve({ filter: otherCommands }, () => ({ external: true }))
    const lazySources = new Map()
    // Services enumerate the exports of some inner indexes, which a lazy one does not allow.
    // After packing, a package is imported by a path through its `dist` folder.
    const indexes = isClient ? /^@celeriac\/|\/index\.js$/ : /^@celeriac\/|\/dist\/(.+\/)?index\.js$/
    plugin.onResolve({ filter: indexes }, ({ path, importer }) => {
      const file = isOurs(importer) ? resolveFrom(importer, path) : ''
      if (basename(file) !== 'index.js') return null
      if (!lazySources.has(file)) lazySources.set(file, makeLazyIndex(file))
      return lazySources.get(file) === null ? null : { path: file, namespace: 'lazy' }
    })
    // Loading it takes a tenth of a command, and most tables hold only text that `widthOf` measures itself.
    plugin.onResolve({ filter: /^string-width$/ }, ({ path, importer }) => {
      if (!isOurs(importer)) return null
      const file = resolveFrom(importer, path)
      lazySources.set(file, `export default (text) => require('./${basename(file)}').default(text)`)
      return { path: file, namespace: 'lazy' }
    })
    // An embedded database needs no PostgreSQL driver.
    plugin.onResolve({ filter: /\/pg-database\.js$/ }, ({ path, resolveDir, namespace }) => {
      if (namespace === 'lazy') return null
      const file = join(resolveDir, path)
      const create = `new (require('./${basename(file)}').PgDatabase)(...args)`
      lazySources.set(file, `export function PgDatabase(...args) { return ${create} }`)
      return { path: file, namespace: 'lazy' }
    })
    plugin.onResolve({ filter: /^drizzle-orm\/node-postgres$/ }, ({ path, importer }) => {
      if (!isOurs(importer)) return null
      const file = resolveFrom(importer, path).replace(/\.cjs$/, '.js')
      lazySources.set(file, `export const drizzle = (client) => require('./index.js').drizzle(client)`)
      return { path: file, namespace: 'lazy' }
    })
    // Commander needs it only for subcommands that are programs of their own.
    plugin.onResolve({ filter: /^node:child_process$/ }, ({ importer }) => {
      if (!importer.includes(`${sep}commander${sep}`)) return null
      lazySources.set('spawn', "exports.spawn = (...args) => require('node:child_process').spawn(...args)")
      return { path: 'spawn', namespace: 'lazy' }
    })
    plugin.onLoad({ filter: /./, namespace: 'lazy' }, ({ path }) => ({
      contents: lazySources.get(path),
      resolveDir: dirname(path),
    }))
    plugin.onLoad({ filter: /\.[cm]?js$/ }, ({ path }) => {
      const text = keepClassNames(readFileSync(path, 'utf8'))
      return { contents: isOurs(path) ? adaptModule(text, pathFrom(folder, path)) : text }
    })
  }
  const { outputFiles, warnings } = await build({
    ...common,
    entryPoints: ['./apps/cli/dist/run-process.js'],
    format: 'cjs',
    ...minified,
    // A script that is compiled from a cache cannot `import()`.
    supported: { 'dynamic-import': false },
    banner: { js: '(function (module, require, __bundleFolder) {"use strict";' },
    footer: { js: '})' },
    plugins: [{ name: 'celeriac', setup }],
  })
  // Examples are an `import.meta` that would be empty, or an import that would be undefined.
  if (warnings.length > 0) throw new Error('the bundle might not behave like its modules')
  return escapeNonAscii(outputFiles[0].text)
}

/**
 * One character beyond ASCII doubles the source in memory. esbuild leaves them only in regular expressions and
 * in `String.raw`, which we use for patterns. An escape means the same there.
 */
const escapeNonAscii = (code) =>
  code.replaceAll(/[\x80-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)

/**
 * Logs and results name the class of an error, and esbuild renames classes. Its option `keepNames` would also redefine
 * the name of every closure whenever one is created, which slows the hot paths of services.
 */
export const keepClassNames = (text) =>
  text.replaceAll(
    /^(?:export )?class (\w+) extends [\w.]+ \{/gm,
    "$& static { Object.defineProperty(this, 'name', { value: '$1' }) }",
  )

/** A module keeps its own location, where it finds templates, migrations and the entries of threads. */
export function adaptModule(text, path) {
  const resolved = (target) => `require('node:path').join(__bundleFolder, ${JSON.stringify(target)})`
  return text
    .replaceAll('import.meta.url', `require('node:url').pathToFileURL(${resolved(path)}).href`)
    .replaceAll('import.meta.dirname', resolved(dirname(path)))
    // Only the unused parts of a namespace can be dropped.
    .replace(/^import \{ z \} from 'zod'/m, "import * as z from 'zod'")
}

const sourcesByIndex = new Map()

/** Maps each name of an index to the module that it re-exports the name from, or to undefined. */
function findSources(index) {
  if (sourcesByIndex.has(index)) return sourcesByIndex.get(index)
  const require = createRequire(index)
  const text = readFileSync(index, 'utf8')
  const sources = [...text.matchAll(/^export [^;]*? from ['"](.+)['"]/gm)].map(([, source]) => source)
  const modules = new Map(sources.map((source) => [source, require(source)]))
  const found = Object.entries(require(index)).map(([name, value]) => [
    name,
    sources.find((each) => name in modules.get(each) && modules.get(each)[name] === value),
  ])
  return sourcesByIndex.set(index, new Map(found)).get(index)
}

/**
 * Rewrites an index so that it runs each module when one of its names is first used. A command then builds the few
 * schemas that it needs instead of hundreds. Returns null for an index that does more than re-export.
 */
function makeLazyIndex(path) {
  const namesBySource = new Map()
  for (const [name, source] of findSources(path)) {
    // `export *` would miss the names of another lazy index.
    if (source === undefined && readFileSync(path, 'utf8').includes('export *'))
      throw new Error(`${path}: move ${name} into a module`)
    if (source === undefined) return null
    namesBySource.set(source, [...(namesBySource.get(source) ?? []), name])
  }
  const rows = [...namesBySource].map(
    ([source, names]) => `[() => require('${source}'), '${names.join(' ')}']`,
  )
  // A getter replaces itself with its value, because services read these names on hot paths.
  // esbuild copies the own properties of a CommonJS module for every importer, but shares its prototype.
  return `const names = {}
    for (const [load, list] of [${rows.join(',')}])
      for (const name of list.split(' ')) Object.defineProperty(names, name, {
        configurable: true,
        get() {
          const value = load()[name]
          if (value !== undefined) Object.defineProperty(names, name, { value })
          return value
        },
      })
    module.exports = Object.create(names)`
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) await bundleCli()
