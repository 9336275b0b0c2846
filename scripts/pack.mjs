// `npm run pack [-- DIRECTORY]`: the package `celeriac` as one file, to install anywhere. Its manifest leaves out what only a checkout needs:
// npm warns of a `prepare` script in every package that does not come from a registry, though it would never run here.
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { root } from './install.mjs'
import { npmCommand } from './system.mjs'

const destination = resolve(process.argv[2] ?? root)
const directory = mkdtempSync(join(tmpdir(), 'celeriac-pack-'))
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
  for (const entry of Object.values(manifest.exports)) delete entry['@celeriac/source']
  writeFileSync(join(directory, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)
  const [{ filename, size, unpackedSize, entryCount }] = npmPack(
    ['--pack-destination', destination],
    directory,
  )
  const mib = (bytes) => `${(bytes / 1_048_576).toFixed(1)} MiB`
  console.log(`${filename}: ${mib(size)}, ${entryCount} files of ${mib(unpackedSize)}`)
  console.log(`next, in your project: npm install ${join(destination, filename)}`)
} finally {
  rmSync(directory, { recursive: true, force: true })
}

/** `npm run pack` has run `prepack` already. */
function npmPack(args, cwd) {
  const command = ['pack', '--json', '--ignore-scripts', ...args]
  return Object.values(
    JSON.parse(execFileSync(...npmCommand(command), { cwd, encoding: 'utf8', maxBuffer: 1 << 26 })),
  )
}
