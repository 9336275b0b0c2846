// Joins the compiled task library into a few files: ES modules for the tasks-only package, and CommonJS for loaders such as
// Jest's. What they contain follows from the imports of their entries. Run it after `importByPath`.
import { build, transform } from 'esbuild'
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { adaptModule, keepClassNames, pathFrom, startsQueueEntries, writeChunks } from './bundle-cli.mjs'
import { root } from './install.mjs'

export const libraryEntries = {
  main: './packages/tasks/dist/index.js',
  testing: './packages/queue/dist/testing/index.js',
}
/** Users share zod with us, and can update the network libraries. zstd reads a file of its own. */
export const installed = /^(zod|amqplib|ioredis|pg|@bokuweb\/zstd-wasm)(\/|$)/
/** Tasks never load these, and each has a large tree of imports. They must be imported on demand. */
const platform = [
  /^apps\/cli\/dist\/commands\//,
  /^apps\/scheduler\//,
  /^apps\/worker\/dist\/operator-executors\.js$/,
  /^apps\/worker\/dist\/celery-worker\.js$/,
  /^packages\/store\/dist\/(index|pglite-database)\.js$/,
  /^packages\/(dag\/dist\/index|runtime\/dist\/read-manifest)\.js$/,
  /^packages\/artifacts\/dist\/(proxy-agents|s3\/request-handler)\.js$/,
  /^@aws-sdk\//,
]
/** Only the command and its children export spans, and they always run from the ES modules. */
const exporters = /^packages\/runtime\/dist\/tracing\/(export-spans|register-sdk)\.js$/
const shared = {
  absWorkingDir: root,
  bundle: true,
  metafile: true,
  platform: 'node',
  target: 'node20.19',
  tsconfigRaw: '{}',
  minifyWhitespace: true,
  minifySyntax: true,
  lineLimit: 200,
  legalComments: 'eof',
  logLevel: 'warning',
}
const isOurs = (file) => !pathFrom(root, file).includes('node_modules/')

/** Shortens the local names of a library. Its top-level names stay, and so do all of ours, for stack traces. */
const shorten = async (text) => (await transform(text, { minifyIdentifiers: true, minifySyntax: true })).code

/**
 * Writes ES modules that share their chunks, so that a worker and the user's tasks get the same classes and state.
 * @param {Record<string, string>} entryPoints compiled files, by the name that each gets
 * @param {string} outdir
 * @returns {Promise<Packages>}
 */
export async function bundleModules(entryPoints, outdir) {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const setup = (plugin) => {
    leaveOut(plugin, platform)
    preferModules(plugin)
    // The version and the migrations are the only files that are read from outside the bundle's folder.
    plugin.onLoad({ filter: /cli.dist.version\.js$/ }, () => ({
      contents: `export const cliVersion = '${version}'`,
    }))
    plugin.onLoad({ filter: /\.[cm]?js$/ }, async ({ path }) => {
      const text = keepClassNames(readFileSync(path, 'utf8'))
      return {
        contents: isOurs(path) ? text.replace("'../../migrations'", "'../migrations'") : await shorten(text),
      }
    })
  }
  return listPackages(await writeChunks({ entryPoints, outdir, metafile: true, minifySyntax: true }, setup))
}

/**
 * Writes one CommonJS file, whose members `main` and `testing` load the two entries. Modules keep their own locations, so
 * they find their files.
 * @param {string} directory the root of the package
 * @param {string} [chunksFolder] within it, if it exports chunks. Children and threads must then start from those too.
 * @param {{ main: string, testing: string }} [entries]
 * @returns {Promise<Packages>}
 */
export async function bundleCommonJs(directory, chunksFolder, entries = libraryEntries) {
  const folder = 'packages/tasks/dist'
  const setup = (plugin) => {
    leaveOut(plugin, [...platform, exporters])
    plugin.onLoad({ filter: /\.[cm]?js$/ }, async ({ path }) => {
      const text = keepClassNames(readFileSync(path, 'utf8'))
      const location = chunksFolder && startsQueueEntries(path) ? join(root, chunksFolder, 'index.js') : path
      return {
        contents: isOurs(path)
          ? adaptModule(text, pathFrom(join(root, folder), location))
          : await shorten(text),
      }
    })
  }
  const contents = Object.entries(entries)
    .map(([name, file]) => `exports.${name} = () => require(${JSON.stringify(file)})`)
    .join('\n')
  return listPackages(
    await build({
      ...shared,
      stdin: { contents, resolveDir: root },
      outfile: join(directory, folder, 'library.cjs'),
      format: 'cjs',
      // Jest allows `import()` only with a flag.
      supported: { 'dynamic-import': false },
      banner: { js: '"use strict";const __bundleFolder = __dirname;' },
      plugins: [{ name: 'celeriac', setup }],
    }),
  )
}

/** OpenTelemetry gives Node.js its CommonJS build, whose unused parts cannot be dropped. It also ships ES modules. */
function preferModules(plugin) {
  plugin.onResolve({ filter: /^@opentelemetry\// }, async ({ path, kind, resolveDir, pluginData }) => {
    if (pluginData === preferModules) return null
    const found = await plugin.resolve(path, { kind, resolveDir, pluginData: preferModules })
    return { ...found, path: found.path.replace(/build(.)src(.[\w-]+\.js)$/, 'build$1esm$2') }
  })
}

/** Keeps the installed packages external, and replaces the platform with a module that says where to find it. */
function leaveOut(plugin, absent) {
  plugin.onResolve({ filter: installed }, () => ({ external: true }))
  plugin.onResolve({ filter: /./ }, ({ path, kind, resolveDir }) => {
    if (kind !== 'dynamic-import') return null
    const file = path.startsWith('.') ? pathFrom(root, resolve(resolveDir, path)) : path
    return absent.some((pattern) => pattern.test(file)) ? { path: 'platform', namespace: 'absent' } : null
  })
  plugin.onLoad({ filter: /./, namespace: 'absent' }, () => ({
    resolveDir: root,
    contents: `import { AppError } from './packages/core/dist/index.js'
      throw new AppError('CONFIG_INVALID', 'operators, Python tasks, the scheduler and the embedded database are not in the tasks-only package', {
        details: { next: 'give a worker --import with your tasks, or migrate --database-url; for anything else, install the full package' },
      })`,
  }))
}

/** @typedef {{ imported: string[], inlined: string[] }} Packages the names of the former, and the folders of the latter */
function listPackages({ metafile, warnings }) {
  if (warnings.length > 0) throw new Error('the bundle might not behave like its modules')
  const outputs = Object.values(metafile.outputs)
  return {
    imported: outputs
      .flatMap(({ imports }) => imports)
      .flatMap(({ path }) => installed.exec(path)?.[1] ?? []),
    inlined: outputs
      .flatMap(({ inputs }) => Object.keys(inputs))
      .flatMap((file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []),
  }
}
