// `npm run pack [-- DIRECTORY]`: the package `celeriac` as a file to install anywhere, in full, for tasks only, and as two wheels.
// Its manifest leaves out what only a checkout needs: npm warns of a `prepare` script in every package that does not come from a registry, though it would never run here.
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { bundleCommonJs } from './bundle-library.mjs'
import { writeCeleryWheel } from './celery-wheel.mjs'
import { root } from './install.mjs'
import { npmCommand } from './system.mjs'
import { writeTasksPackage } from './tasks-package.mjs'
import { writeWheel } from './wheel.mjs'

const destination = resolve(process.argv[2] ?? root)
const scratch = mkdtempSync(join(tmpdir(), 'celeriac-pack-'))
const directory = join(scratch, 'full')
try {
  const [{ files }] = npmPack(['--dry-run'], root)
  for (const { path } of files) {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    cpSync(join(root, path), join(directory, path))
  }
  const {
    private: _private,
    workspaces: _workspaces,
    scripts: _scripts,
    devDependencies: _devDependencies,
    allowScripts: _allowScripts,
    ...manifest
  } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  for (const entry of Object.values(manifest.exports)) exportChunk(entry)
  await bundleCommonJs(directory, 'apps/cli/dist/bundles/chunks')
  writeFileSync(join(directory, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)
  const tasksOnly = join(scratch, 'tasks')
  await writeTasksPackage(tasksOnly, manifest)
  // It comes first, because npm leaves its archive in the same folder.
  const wheel = writeWheel(directory, manifest, destination)
  printSize(basename(wheel.file), wheel)
  const plugins = writeCeleryWheel(manifest, destination)
  printSize(basename(plugins.file), plugins)
  const full = pack(directory, `celeriac-${manifest.version}.tgz`)
  const tasks = pack(tasksOnly, `celeriac-tasks-${manifest.version}.tgz`)
  console.log(`next, in your project: npm install ${full}`)
  console.log(`or, for tasks only:    npm install ${tasks}`)
  console.log(`or, for Python:        pip install ${wheel.file}`)
  console.log(`or, beside Celery:     pip install ${plugins.file}`)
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
  const [{ filename, ...sizes }] = npmPack([], folder)
  printSize(name, sizes)
  cpSync(join(folder, filename), join(destination, name))
  return join(destination, name)
}

/** `npm run pack` has run `prepack` already. */
function npmPack(args, cwd) {
  const command = ['pack', '--json', '--ignore-scripts', ...args]
  return Object.values(
    JSON.parse(execFileSync(...npmCommand(command), { cwd, encoding: 'utf8', maxBuffer: 1 << 26 })),
  )
}

function printSize(name, { size, unpackedSize, entryCount }) {
  const mib = (bytes) => `${(bytes / 1_048_576).toFixed(1)} MiB`
  console.log(`${name}: ${mib(size)}, ${entryCount} files of ${mib(unpackedSize)}`)
}
