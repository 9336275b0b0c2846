import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runInNewContext, Script } from 'node:vm'
import { build, transform } from 'esbuild'
import { expect, test } from 'vitest'
import { startBackgroundThread } from '../src/threads/index.ts'

const packages = join(import.meta.dirname, '../..')
const bodies = readdirSync(packages)
  .map((name) => join(packages, name, 'src'))
  .filter((folder) => existsSync(folder))
  .flatMap((folder) => readdirSync(folder, { recursive: true }).map((file) => join(folder, file)))
  .filter((file) => file.endsWith('-thread-body.ts'))

function isValid(code) {
  try {
    return Boolean(new Script(`'use strict'; ${code}`))
  } catch {
    return false
  }
}

/** Bundles a module with the options that add the most helpers. Returns the text of its export. */
async function bundle(input) {
  const { outputFiles } = await build({
    ...input,
    bundle: true,
    write: false,
    platform: 'node',
    target: 'es2015',
    keepNames: true,
  })
  const module = { exports: {} }
  runInNewContext(outputFiles[0].text, { module })
  return Object.values(module.exports).join()
}

/** The names that a function uses without declaring them, except globals. */
async function findOuterNames(body) {
  const text = `run(${body})`
  // `define` replaces only names that are not declared.
  const names = text
    .match(/(?<![\w$])[a-z_$][\w$]*/gi)
    .filter((name) => !(name in globalThis) && name !== 'run' && isValid(`let ${name}`))
  const define = Object.fromEntries(names.map((name) => [name, `OUTER_${name}`]))
  const { code } = await transform(text, { define })
  return [...code.matchAll(/OUTER_([\w$]+)/g)].map(([, name]) => name)
}

test('a bundled thread body uses nothing outside itself', async () => {
  expect(bodies.length).toBeGreaterThanOrEqual(4)
  for (const file of bodies)
    expect(await findOuterNames(await bundle({ entryPoints: [file] })), file).toEqual([])
})

test.each(['sendHeartbeats', 'renewLease', 'hashGrowingFile'])(
  "%s uses nothing outside itself in the command's bundle",
  async (name) => {
    const folder = join(packages, '../apps/cli/dist/bundles/full')
    const { file } = JSON.parse(readFileSync(join(folder, 'bundle.json'), 'utf8'))
    const [rest] = new RegExp(`function\\s${name}\\(.{1,5000}`, 's').exec(
      readFileSync(join(folder, file), 'utf8'),
    )
    const body = [...rest.matchAll(/\}/g)].map(({ index }) => rest.slice(0, index + 1)).find(isValid)
    expect(body).toContain('getBuiltinModule')
    expect(await findOuterNames(body)).toEqual([])
  },
)

test.each([
  ['__name', 'export function body() { const inner = () => 1; return inner }'],
  ['__spreadValues', 'export function body(data) { return { ...data } }'],
  ['__async', 'export async function body() {}'],
  ['outer', 'const outer = []; export function body() { return outer }'],
])('the check finds a use of %s', async (name, contents) => {
  expect(await findOuterNames(await bundle({ stdin: { contents } }))).toContain(name)
})

test.each([
  ['throws', 'broken', 'broken'],
  ['cannot start', Symbol('data'), 'could not be cloned'],
])('a thread that %s is reported', async (_, workerData, message) => {
  const fail = (text) => {
    throw new Error(text)
  }
  const error = await new Promise((onFailure) => startBackgroundThread(fail, { workerData, onFailure }))
  expect(error.message).toContain(message)
})
