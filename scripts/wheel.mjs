// Builds the wheel: the Python package, and beside it the npm package with its dependencies. See ADR 0051.
// The format: https://packaging.python.org/en/latest/specifications/binary-distribution-format/
import { zipSync } from 'fflate'
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './install.mjs'
import { lockedDependencies } from './shipped-workspaces.mjs'

const platform = 'celeriac_platform'
const tag = 'py3-none-any'
/** Node.js never loads types, source maps, manuals, the AWS SDK's copy for bundlers, or PGlite's extensions. */
const unused =
  /\.([cm]?ts|map)$|\/(readme|changelog|history)\.md$|\/dist-es\/|\/pglite\/dist\/[^/]+\.tar\.gz$/i

/**
 * @param {string} directory the files of the full npm package
 * @returns {{ file: string, size: number, unpackedSize: number, entryCount: number }}
 */
export function writeWheel(directory, manifest, destination) {
  const sources = join(directory, 'packages/operators/src/celeriac')
  const files = new Map(
    listFiles(sources).map((name) => [`celeriac/${name}`, readFileSync(join(sources, name))]),
  )
  for (const [path, bytes] of readPlatform(directory, platform)) files.set(path, bytes)
  return zipWheel(`celeriac-${manifest.version}`, files, describeWheel(manifest), destination)
}

/**
 * Reads the command, the npm package and its dependencies, as files of a Python package.
 * @param {string} directory the files of the full npm package
 * @param {string} into the name of the Python package
 * @returns {Map<string, Buffer>}
 */
export function readPlatform(directory, into) {
  const files = new Map()
  const add = (folder, target, isWanted = (_path) => true) => {
    for (const name of listFiles(folder))
      if (isWanted(`${target}/${name}`)) files.set(`${target}/${name}`, readFileSync(join(folder, name)))
  }
  add(join(root, 'apps/cli/wheel', platform), into)
  add(directory, into, (path) => !path.endsWith('.d.ts'))
  for (const [folder, { os, cpu }] of lockedDependencies(root)) {
    // It stands in for Python, which a wheel always has.
    if (folder === 'node_modules/pyodide') continue
    if (os || cpu)
      throw new Error(`${folder} runs only on some systems, so the wheel cannot have the tag ${tag}`)
    add(join(root, folder), `${into}/${folder}`, (path) => !unused.test(path))
  }
  const native = [...files.keys()].find((path) => path.endsWith('.node'))
  if (native !== undefined)
    throw new Error(`${native} is native code, so the wheel cannot have the tag ${tag}`)
  return files
}

/**
 * @param {string} stem the name and version, as the file's name has them
 * @param {Map<string, Buffer>} files
 * @param {Record<string, string[]>} metadata the lines of each file in `.dist-info`
 * @param {string} destination
 */
export function zipWheel(stem, files, metadata, destination) {
  const info = `${stem}.dist-info`
  const WHEEL = ['Wheel-Version: 1.0', 'Generator: celeriac', 'Root-Is-Purelib: true', `Tag: ${tag}`]
  for (const [name, lines] of Object.entries({ ...metadata, WHEEL }))
    files.set(`${info}/${name}`, Buffer.from(`${lines.join('\n')}\n`))
  files.set(`${info}/LICENSE`, readFileSync(join(root, 'LICENSE')))
  const record = [...files].map(
    ([path, bytes]) =>
      `"${path}",sha256=${createHash('sha256').update(bytes).digest('base64url')},${bytes.length}\n`,
  )
  files.set(`${info}/RECORD`, Buffer.from(`${record.join('')}${info}/RECORD,,\n`))

  // With a fixed time, the same files give the same wheel.
  const zipped = zipSync(Object.fromEntries(files), { mtime: new Date(2020, 0, 1) })
  const file = join(destination, `${stem}-${tag}.whl`)
  writeFileSync(file, zipped)
  const unpackedSize = [...files.values()].reduce((sum, bytes) => sum + bytes.length, 0)
  return { file, size: zipped.length, unpackedSize, entryCount: files.size }
}

export function listFiles(folder) {
  return readdirSync(folder, { withFileTypes: true })
    .filter(({ name }) => name !== 'node_modules' && name !== '__pycache__')
    .flatMap((entry) =>
      entry.isDirectory()
        ? listFiles(join(folder, entry.name)).map((name) => `${entry.name}/${name}`)
        : entry.name,
    )
    .toSorted((a, b) => (a < b ? -1 : 1))
}

function describeWheel({ version, description, license }) {
  const project = readProjectTable('project')
  const { test: _test, ...extras } = readProjectTable('project.optional-dependencies')
  const commands = { ...readProjectTable('project.scripts'), celeriac: `${platform}.__main__:main` }
  return {
    METADATA: [
      'Metadata-Version: 2.1',
      'Name: celeriac',
      `Version: ${version}`,
      `Summary: ${description}`,
      `License: ${license}`,
      `Requires-Python: ${project['requires-python']}`,
      ...project.dependencies.map((requirement) => `Requires-Dist: ${requirement}`),
      ...Object.entries(extras).flatMap(([extra, requirements]) => [
        `Provides-Extra: ${extra}`,
        ...requirements.map((requirement) => {
          const [name, marker] = requirement.split(/; */)
          return `Requires-Dist: ${name}; ${marker ? `(${marker}) and ` : ''}extra == "${extra}"`
        }),
      ]),
    ],
    'entry_points.txt': ['[console_scripts]', ...Object.entries(commands).map((pair) => pair.join(' = '))],
  }
}

/** The texts and lists of texts in a table of pyproject.toml. A test compares the result with Python's own parser. */
export function readProjectTable(name) {
  const text = readFileSync(join(root, 'packages/operators/pyproject.toml'), 'utf8').replaceAll(
    /(^| )# .*/gm,
    '',
  )
  const table = text.split(/^(?=\[)/m).find((each) => each.startsWith(`[${name}]`))
  const entries = [...table.matchAll(/^([\w-]+) = ("[^"]*"|\[(?:"[^"]*"|[\s,])*\])/gm)]
  return Object.fromEntries(entries.map(([, key, value]) => [key, JSON.parse(value.replace(/,\s*\]$/, ']'))]))
}
