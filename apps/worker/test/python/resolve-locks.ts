// Resolves the locks against the package index for one Python and system. Nothing is installed.
import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect } from 'vitest'
import { extraNamed, extras, extrasInTests, requireWheels, type Extra } from '../../src/python/extras.ts'
import { supportedVersions } from '../../src/python/interpreters.ts'
import { readInstallation } from '../../src/python/place.ts'

const systems = {
  'linux x86_64': 'x86_64-manylinux_2_28',
  'linux aarch64': 'aarch64-manylinux_2_28',
  'darwin arm64': 'aarch64-apple-darwin',
  'darwin x86_64': 'x86_64-apple-darwin',
}
const names = Object.keys(extras).map(extraNamed)

export const everyMachine = Object.entries(systems).flatMap(([platform, target]) =>
  supportedVersions.map((version) => ({ platform, target, version })),
)

/** Each system with another version of Python. */
export const someMachines = Object.entries(systems).map(([platform, target], index) => ({
  platform,
  target,
  version: supportedVersions.at(-1 - (index % supportedVersions.length))!,
}))

const pinsIn = (text: string): string[] => text.match(/^\S+==\S+/gm) ?? []

export async function checkLocks({
  platform,
  target,
  version,
}: (typeof everyMachine)[number]): Promise<void> {
  async function resolveWith(added: (Extra | 'test')[], options = ['--offline']): Promise<string[]> {
    const { root, requirements } = await readInstallation(added)
    const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
    // Without --python, uv would search this machine for each version.
    const machine = ['--python', python, '--python-platform', target, '--python-version', version]
    const { stdout } = await promisify(execFile)(
      python,
      ['-m', 'uv', 'pip', 'compile', '--only-binary', ':all:', ...machine, ...options, ...requirements],
      { env: { ...process.env, MACOSX_DEPLOYMENT_TARGET: '14.0' } },
    )
    const texts = await Promise.all(requirements.map((file) => readFile(file, 'utf8')))
    const pinned = new Set(texts.flatMap(pinsIn))
    expect(pinsIn(stdout).filter((pin) => !pinned.has(pin))).toEqual([])
    return pinsIn(stdout)
  }

  // Only the first resolution asks the index. The others find everything in uv's cache.
  await resolveWith(['test', ...names], [])
  await resolveWith(['test', ...extrasInTests])
  await resolveWith(names)
  const base = await resolveWith([])
  const alone = await Promise.all(names.map((name) => resolveWith([name])))
  const leftOut = names.filter((_, at) => alone[at]?.length === base.length)
  for (const name of leftOut) expect(() => requireWheels([name], platform)).toThrow('no wheels')
  const available = names.filter((name) => !leftOut.includes(name))
  expect(() => requireWheels(available, platform)).not.toThrow()
}
