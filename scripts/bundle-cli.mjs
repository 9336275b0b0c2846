// Joins the compiled modules of the command into the bundles that `apps/cli/src/launch` starts from. Run it after `tsc -b`.
import { build } from 'esbuild'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import { utimesSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, join, relative, sep } from 'node:path'
import { pathToFileURL } from 'node:url'
import { shippedWorkspaces } from './shipped-workspaces.mjs'

const root = join(import.meta.dirname, '..')
/** Libraries of many modules that read no files of their own. Network libraries stay out, so that users can update them. */
const inlined =
  /^(@celeriac|ajv|cli-table3|commander|croner|drizzle-orm|fflate|js-yaml|pino|prom-client|string-width|suncalc|uuid|zod)(\/|$)/
/** Drizzle imports them. */
const drivers = /^(pg|@electric-sql\/pglite)$/
/** Commands that `findClientCommands` does not list. */
const otherCommands = /^\.\/commands\/(services|worker|demo|setup|compute|tasks|completion)\.js$/
const workspaceFile = /^(apps|packages)[\\/][^\\/]+[\\/]dist[\\/].*\.js$/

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
  const launcher = join(destination, 'launch.cjs')
  if (inputs.some((input) => changedAt(input) > changedAt(launcher))) {
    const startedAt = new Date(Date.now() + 1)
    replaceFile(launcher, await bundleLauncher(), startedAt)
  }
}

/** One CommonJS file for `bin/celeriac.cjs`. It is as deep as `launch.js`, so relative paths keep their meaning. */
async function bundleLauncher() {
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: ['./apps/cli/dist/launch/launch.js'],
    bundle: true,
    write: false,
    platform: 'node',
    format: 'cjs',
    target: 'node20.19',
    tsconfigRaw: '{}',
    external: ['../run-process.js', './commands/*'],
    define: { 'import.meta.url': '__filename', 'import.meta.dirname': '__dirname' },
  })
  return outputFiles[0].text
}

const changedAt = (file) => (existsSync(file) ? statSync(file).mtimeMs : 0)
export const pathFrom = (folder, file) => relative(folder, file).replaceAll(sep, '/')

/** Commands may be starting from these files. */
function replaceFile(file, text, time) {
  const draft = `${file}.${process.pid}`
  writeFileSync(draft, text)
  utimesSync(draft, time, time)
  renameSync(draft, file)
}

async function bundle(folder, isClient) {
  const isOurs = (file) => workspaceFile.test(relative(root, file))
  const setup = (plugin) => {
    plugin.onResolve({ filter: /^[^.]/ }, ({ path, importer }) => {
      const isLeftOut = isOurs(importer) ? !inlined.test(path) : drivers.test(path)
      return isLeftOut ? { external: true } : null
    })
    if (isClient) plugin.onResolve({ filter: otherCommands }, () => ({ external: true }))
    const lazySources = new Map()
    // Services enumerate the exports of some inner indexes, which a lazy one does not allow.
    const indexes = isClient ? /^@celeriac\/|\/index\.js$/ : /^@celeriac\//
    plugin.onResolve({ filter: indexes }, ({ path, importer }) => {
      const file = isOurs(importer) ? createRequire(importer).resolve(path) : ''
      if (basename(file) !== 'index.js') return null
      if (!lazySources.has(file)) lazySources.set(file, makeLazyIndex(file))
      return lazySources.get(file) === null ? null : { path: file, namespace: 'lazy' }
    })
    // Loading it takes a tenth of a command, and most tables hold only text that `widthOf` measures itself.
    plugin.onResolve({ filter: /^string-width$/ }, ({ path, importer }) => {
      if (!isOurs(importer)) return null
      const file = createRequire(importer).resolve(path)
      lazySources.set(file, `export default (text) => require('./${basename(file)}').default(text)`)
      return { path: file, namespace: 'lazy' }
    })
    // An embedded database needs no PostgreSQL driver.
    plugin.onResolve({ filter: /\/pg-database\.js$/ }, ({ path, resolveDir, namespace }) => {
      if (namespace === 'lazy') return null
      const file = join(resolveDir, path)
      const create = `new (require('./${basename(file)}').PgDatabase)(options)`
      lazySources.set(file, `export function PgDatabase(options) { return ${create} }`)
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
    absWorkingDir: root,
    entryPoints: ['./apps/cli/dist/run-process.js'],
    bundle: true,
    write: false,
    platform: 'node',
    format: 'cjs',
    target: 'node20.19',
    tsconfigRaw: '{}',
    minifyWhitespace: true,
    lineLimit: 200,
    legalComments: 'eof',
    // A script that is compiled from a cache cannot `import()`.
    supported: { 'dynamic-import': false },
    logLevel: 'warning',
    logLimit: 5,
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
  return (
    text
      .replaceAll('import.meta.url', `require('node:url').pathToFileURL(${resolved(path)}).href`)
      .replaceAll('import.meta.dirname', resolved(dirname(path)))
      // Only the unused parts of a namespace can be dropped.
      .replace(/^import \{ z \} from 'zod'/m, "import * as z from 'zod'")
  )
}

/**
 * Rewrites an index so that it runs each module when one of its names is first used. A command then builds the few
 * schemas that it needs instead of hundreds. Returns null for an index that does more than re-export.
 */
function makeLazyIndex(path) {
  const text = readFileSync(path, 'utf8')
  const require = createRequire(path)
  const sources = [...text.matchAll(/^export [^;]*? from ['"](.+)['"]/gm)].map(([, source]) => source)
  const modules = new Map(sources.map((source) => [source, require(source)]))
  const namesBySource = new Map()
  for (const [name, value] of Object.entries(require(path))) {
    const source = sources.find((each) => name in modules.get(each) && modules.get(each)[name] === value)
    // `export *` would miss the names of another lazy index.
    if (source === undefined && text.includes('export *'))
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
