import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { runCli } from '../../apps/cli/test/cli-harness.ts'
import { files, root, userPages } from './repository.ts'

const read = (file: string): string => readFileSync(join(root, file), 'utf8')
const { version } = JSON.parse(read('package.json'))
const manifests = files.filter((file) => /^((apps|packages)\/[^/]+|test\/bench)\/package\.json$/.test(file))

test.each<[string, string[], RegExp]>([
  ['the packages', manifests, /^ {2}"version": "(.+)"/gm],
  ['their dependencies', [...manifests, 'package-lock.json'], /"@celeriac\/[\w-]+": "(\d.+)"/g],
  ['the lock file', ['package-lock.json'], /"name": "@?celeriac.*",\s+"version": "(.+)"/g],
  ['the chart', ['deploy/helm/celeriac/Chart.yaml'], /^(?:version|appVersion): (.+)/gm],
  ['the Python project', ['packages/operators/pyproject.toml'], /^version = "(.+)"/gm],
  ['the Python module', ['packages/operators/src/celeriac/runtime/__init__.py'], /__version__ = "(.+)"/g],
  ['files and images in the manual', ['README.md', ...userPages], /celeriac[\w$-]*[-:](\d+\.\d+\.\d+)/g],
  ['the upgrade page', ['docs/operations/upgrade.md'], /current release is (\S+)\./g],
  ['the newest release in the changelog', ['CHANGELOG.md'], /^[^]*?\n## (\d\S+)\n\nReleased on /g],
])('the version of %s is that of package.json', (_, paths, pattern) => {
  const found = paths.flatMap((path) => [...read(path).matchAll(pattern)].map((match) => [path, match[1]]))
  expect(found).not.toEqual([])
  expect(found.filter(([, named]) => named !== version)).toEqual([])
})

test('--version prints that version', async () => {
  expect((await runCli('--version')).out).toBe(version)
})
