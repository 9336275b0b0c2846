// `npm run pack [-- DIRECTORY]`: the package `celeriac` as a file to install anywhere, in full, for tasks only, and as two wheels.
// Its manifest leaves out what only a checkout needs: npm warns of a `prepare` script in every package that does not come from a registry, though it would never run here.
import { execFileSync } from 'node:child_process'
import {
  accessSync,
  constants,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { findFiles } from './find-files.mjs'
import { root } from './install.mjs'
import { npmCommand } from './system.mjs'

const destination = resolve(process.argv[2] ?? root)
try {
  mkdirSync(destination, { recursive: true })
  accessSync(destination, constants.W_OK | constants.X_OK)
} catch ({ code }) {
  console.error(`Cannot write the packages to ${destination} (${code}); name a folder that you can write to.`)
  process.exit(2)
}

await import('./prepack.mjs')
// These need npm packages, which may have been installed only just now.
const { bundleCommonJs } = await import('./bundle-library.mjs')
const { writeCeleryWheel } = await import('./celery-wheel.mjs')
const { writeTasksPackage } = await import('./tasks-package.mjs')
const { writeWheel } = await import('./wheel.mjs')

const scratch = mkdtempSync(join(tmpdir(), 'celeriac-pack-'))
const directory = join(scratch, 'full')
try {
  const {
    private: _private,
    workspaces: _workspaces,
    scripts: _scripts,
    devDependencies: _devDependencies,
    allowScripts: _allowScripts,
    ...manifest
  } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const patterns = ['README.md', 'LICENSE', ...manifest.files.filter((pattern) => !pattern.startsWith('!'))]
  const copied = new Set(patterns.flatMap((pattern) => findFiles(root, pattern)))
  for (const path of copied) cpSync(join(root, path), join(directory, path))
  for (const entry of Object.values(manifest.exports)) exportChunk(entry)
  await bundleCommonJs(directory, 'apps/cli/dist/bundles/chunks')
  writeFileSync(join(directory, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)
  const tasksOnly = join(scratch, 'tasks')
  await writeTasksPackage(tasksOnly, manifest)
  const full = pack(directory, `celeriac-${manifest.version}.tgz`)
  const tasks = pack(tasksOnly, `celeriac-tasks-${manifest.version}.tgz`)
  // npm applies the exclusions, and the wheel gets the same files.
  for (const path of copied) if (!full.paths.has(path)) rmSync(join(directory, path))
  const wheel = writeWheel(directory, manifest, destination)
  printSize(basename(wheel.file), wheel)
  const plugins = writeCeleryWheel(manifest, destination, directory)
  printSize(basename(plugins.file), plugins)
  console.log(`next, in your project: npm install ${full.file}`)
  console.log(`or, for tasks only:    npm install ${tasks.file}`)
  console.log(`or, for Python:        pip install ${wheel.file}`)
  console.log(`or, for Celery tasks:  pip install ${plugins.file}`)
} finally {
  rmSync(scratch, { recursive: true, force: true })
}

/**
 * Gives Node.js the entry's chunk, which loads faster. A checkout must export the modules instead, because programs there
 * can also import the workspaces, and would get each class twice.
 */
function exportChunk(entry) {
  const chunk = entry['@celeriac/chunks']
  for (const condition of ['module-sync', 'default']) if (chunk && entry[condition]) entry[condition] = chunk
  delete entry['@celeriac/chunks']
  delete entry['@celeriac/source']
}

/** npm would give both files the same name. */
function pack(folder, name) {
  const command = npmCommand(['pack', '--json', '--ignore-scripts'])
  const printed = execFileSync(...command, { cwd: folder, encoding: 'utf8', maxBuffer: 1 << 26 })
  const [{ filename, files, ...sizes }] = Object.values(JSON.parse(printed))
  printSize(name, sizes)
  const file = join(destination, name)
  cpSync(join(folder, filename), file)
  rmSync(join(folder, filename))
  return { file, paths: new Set(files.map(({ path }) => path)) }
}

function printSize(name, { size, unpackedSize, entryCount }) {
  const mib = (bytes) => `${(bytes / 1_048_576).toFixed(1)} MiB`
  console.log(`${name}: ${mib(size)}, ${entryCount} files of ${mib(unpackedSize)}`)
}
