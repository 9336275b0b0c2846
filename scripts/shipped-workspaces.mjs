// What the package `celeriac` is made of: the workspace of the command, and all that it needs.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * @typedef {{ directory: string, manifest: any }} Workspace
 * @param {string} root of the repository
 * @returns {Map<string, Workspace>} by name
 */
export function shippedWorkspaces(root) {
  const all = new Map(
    ['packages', 'apps']
      .flatMap((folder) => readdirSync(join(root, folder)).map((name) => join(root, folder, name)))
      .filter((directory) => existsSync(join(directory, 'package.json')))
      .map((directory) => [directory, readJson(join(directory, 'package.json'))])
      .map(([directory, manifest]) => [manifest.name, { directory, manifest }]),
  )
  const shipped = new Map()
  const add = (name) => {
    const workspace = all.get(name)
    if (workspace === undefined || shipped.has(name)) return
    shipped.set(name, workspace)
    for (const dependency of Object.keys(workspace.manifest.dependencies ?? {})) add(dependency)
  }
  add('@celeriac/cli')
  return shipped
}

/**
 * The package's own dependencies: those of its workspaces, in the same versions. Programs hand us schemas that they made
 * with their zod, so any of its versions that fits will do, and there is one for both.
 * @param {string} root
 * @returns {Record<string, string>}
 */
export function shippedDependencies(root) {
  const found = new Map()
  for (const { manifest } of shippedWorkspaces(root).values())
    for (const [name, version] of Object.entries(manifest.dependencies ?? {}))
      if (!name.startsWith('@celeriac/')) found.set(name, name === 'zod' ? `^${version}` : version)
  return Object.fromEntries([...found].sort(([a], [b]) => (a < b ? -1 : 1)))
}

/**
 * The lock's entries of all npm packages that the package needs, directly or not.
 * @param {string} root
 * @returns {Map<string, any>} by their folders in the checkout
 */
export function lockedDependencies(root) {
  const { packages } = readJson(join(root, 'package-lock.json'))
  const locate = (name, from) => {
    const folder = `${from}node_modules/${name}`
    if (folder in packages || from === '') return folder
    return locate(name, from.slice(0, from.lastIndexOf('node_modules/')))
  }
  const folders = new Set(Object.keys(packages[''].dependencies).map((name) => locate(name, '')))
  for (const folder of folders) {
    const { dependencies, optionalDependencies, peerDependencies, peerDependenciesMeta } = packages[folder]
    const peers = Object.keys(peerDependencies ?? {}).filter(
      (name) => !peerDependenciesMeta?.[name]?.optional,
    )
    for (const name of [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers])
      folders.add(locate(name, `${folder}/`))
  }
  return new Map([...folders].map((folder) => [folder, packages[folder]]))
}

const readJson = (file) => JSON.parse(readFileSync(file, 'utf8'))
