// Lays out the tasks-only package. It is named `celeriac` too, so imports stay the same when a project moves to the full one.
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { findQueueEntries } from './bundle-cli.mjs'
import { bundleCommonJs, bundleModules, libraryEntries } from './bundle-library.mjs'
import { copyDeclarations } from './copy-declarations.mjs'
import { root } from './install.mjs'

const subpaths = { '.': 'index', './testing': 'testing' }
const command = 'apps/cli/dist/tasks-only-main.js'

/**
 * @param {string} directory empty
 * @param {any} full the manifest of the full package
 */
export async function writeTasksPackage(directory, full) {
  const { imported, inlined } = await bundleModules(
    { index: libraryEntries.main, testing: libraryEntries.testing, cli: command, ...findQueueEntries() },
    join(directory, 'dist'),
  )
  await bundleCommonJs(directory, 'dist')
  const declarations = Object.keys(subpaths).map((subpath) => join(root, full.exports[subpath].types))
  imported.push(...copyDeclarations(declarations, directory))
  writeFileSync(join(directory, 'THIRD-PARTY-LICENSES'), joinLicenses(inlined))
  for (const file of ['LICENSE', ...Object.keys(subpaths).map((subpath) => full.exports[subpath].require)])
    cpSync(join(root, file), join(directory, file))
  const { packedMigrations, readMigrations } =
    await import('../packages/store/dist/migration/migration-files.js')
  mkdirSync(join(directory, 'migrations'))
  writeFileSync(
    join(directory, 'migrations', packedMigrations),
    gzipSync(JSON.stringify(await readMigrations())),
  )
  writeFileSync(join(directory, 'celeriac.js'), "#!/usr/bin/env node\nimport './dist/cli.js'\n")
  const manifest = describePackage(full, new Set(imported))
  writeFileSync(join(directory, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)
}

function describePackage(full, imported) {
  const { name, version, license, type, engines, main, types, peerDependencies } = full
  const exports = Object.entries(subpaths).map(([subpath, entry]) => {
    const file = `./dist/${entry}.js`
    return [subpath, { ...full.exports[subpath], 'module-sync': file, module: file, default: file }]
  })
  return {
    name,
    version,
    description: "A distributed task queue that speaks Celery's wire protocol (the tasks-only package)",
    license,
    type,
    engines,
    bin: { celeriac: 'celeriac.js' },
    main,
    types,
    typesVersions: { '*': { testing: full.typesVersions['*'].testing } },
    exports: { ...Object.fromEntries(exports), './package.json': './package.json' },
    dependencies: Object.fromEntries(
      Object.entries(full.dependencies).filter(([each]) => imported.has(each)),
    ),
    peerDependencies,
    // Only TypeScript projects need Node's types, and they have them.
    peerDependenciesMeta: { '@types/node': { optional: true } },
  }
}

/**
 * Libraries with the very same text are listed above one copy of it.
 * @param {string[]} folders
 */
function joinLicenses(folders) {
  const titles = new Map()
  for (const { title, text } of [...new Set(folders)].toSorted().map(readLicense))
    titles.set(text, (titles.get(text) ?? '') + title)
  return [...titles].map(([text, title]) => `${title}\n${text}`).join('\n')
}

function readLicense(folder) {
  const read = (name) => readFileSync(join(root, folder, name), 'utf8')
  const { name, version, license } = JSON.parse(read('package.json'))
  const texts = readdirSync(join(root, folder)).filter((file) => /^(licen[cs]e|notice)/i.test(file))
  return { title: `=== ${name} ${version} (${license})\n`, text: texts.map(read).join('\n') }
}
