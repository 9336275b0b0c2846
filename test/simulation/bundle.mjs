// Bundles the simulation with the real sources of the platform.
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import { faultsOfPoints, plantBugs, pointsIn, root } from './mutation-points.mjs'

/** Writes a program that is removed when this process ends, and returns its path. `hasBugs` plants all bugs, switched off. */
export async function bundleSimulation({ hasBugs }) {
  const points = []
  const outfile = join(root, 'test', 'simulation', 'dist', `simulation-${process.pid}.mjs`)
  process.once('exit', () => rmSync(outfile, { force: true }))
  await build({
    entryPoints: [join(root, 'test', 'simulation', 'src', 'main.ts')],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    sourcemap: 'inline',
    logLevel: 'warning',
    conditions: ['@celeriac/source'],
    plugins: [
      {
        name: 'own-sources',
        setup(context) {
          context.onResolve({ filter: /^[^./]/ }, ({ path, kind }) => {
            // The real store is for other tests. The simulation has one of its own.
            const isOwn = path.startsWith('@celeriac/') && path !== '@celeriac/store'
            return isOwn || kind === 'entry-point' ? undefined : { path, external: true }
          })
          if (!hasBugs) return
          context.onLoad({ filter: /\.ts$/ }, ({ path }) => {
            const source = readFileSync(path, 'utf8')
            points.push(...pointsIn(source))
            return { contents: plantBugs(source), loader: 'ts' }
          })
        },
      },
    ],
  })
  const faults = hasBugs ? faultsOfPoints(points) : []
  if (faults.length > 0) throw new Error(`in the sources that are simulated, ${faults.join('; ')}`)
  return outfile
}
