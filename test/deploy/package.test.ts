import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { satisfies } from 'semver'
import { expect, test } from 'vitest'
// @ts-expect-error -- plain JavaScript, as all scripts are
import {
  lockedDependencies,
  shippedDependencies,
  shippedWorkspaces,
} from '../../scripts/shipped-workspaces.mjs'
import { root } from '../support/processes.ts'

const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  readonly version: string
  readonly engines: { readonly node: string }
  readonly dependencies: Readonly<Record<string, string>>
}
const locked = [
  ...(lockedDependencies(root) as Map<string, { version: string; engines?: { node?: string } }>),
]

test('the package is installed with what its workspaces need; `npm run lock` writes it', () => {
  expect(manifest.dependencies).toEqual(shippedDependencies(root))
})

test('the package and its workspaces have one version', () => {
  const workspaces = shippedWorkspaces(root) as Map<string, { manifest: { version: string } }>
  const versions = [...workspaces.values()].map((workspace) => workspace.manifest.version)
  expect(new Set(versions)).toEqual(new Set([manifest.version]))
})

test('every locked dependency of the package supports the oldest Node.js', () => {
  const oldest = `${manifest.engines.node.replace('>=', '')}.0`
  const tooNew = locked.filter(([, { engines }]) => !satisfies(oldest, engines?.node ?? '*'))
  expect(tooNew.map(([folder]) => folder)).toEqual([])
})

// These parts ask for each other by ranges, and drop versions of Node.js in minor releases. An installation ignores our lock.
test('every part of the AWS SDK is pinned, in packages/artifacts/package.json', () => {
  const parts = locked
    .filter(([folder]) => /node_modules\/@(aws|smithy)[^/]*\/[^/]+$/.test(folder))
    .map(([folder, { version }]) => [folder.replace('node_modules/', ''), version] as const)
  expect(parts.length).toBeGreaterThan(10)
  expect(parts.filter(([name, version]) => manifest.dependencies[name] !== version)).toEqual([])
})
