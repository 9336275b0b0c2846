/** Packs the checkout once for all files of a test run. */
import { existsSync } from 'node:fs'
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { withFileLock } from '../../apps/worker/src/python/file-lock.ts'
import { root } from '../support/processes.ts'
import type { Projects } from './project.ts'

const python = process.env['CELERIAC_PYTHON'] ?? 'python3'

/** The first file creates the folder, and the others wait for it. If that file fails, the next one starts again. */
async function createOnce(
  projects: Projects,
  name: string,
  create: (folder: string) => Promise<unknown>,
): Promise<string> {
  const folder = join(projects.shared, name)
  await mkdir(projects.shared, { recursive: true })
  await withFileLock(`${folder}.lock`, { python, onWait: () => {} }, async () => {
    if (existsSync(`${folder}.done`)) return
    await rm(folder, { recursive: true, force: true })
    await create(folder)
    await writeFile(`${folder}.done`, '')
  })
  return folder
}

/** The packages as `npm run pack` makes them, in a folder that it has to create. */
export async function packCheckout(
  projects: Projects,
): Promise<{ full: string; tasks: string; wheel: string; lightWheel: string }> {
  const destination = await createOnce(projects, 'packages', (folder) =>
    projects.run(root, 'npm', ['run', 'pack', '--', folder]),
  )
  const files = await readdir(destination)
  const find = (pattern: RegExp): string => {
    const file = files.find((name) => pattern.test(name))
    if (file === undefined) throw new Error(`npm run pack left no ${pattern} in ${destination}`)
    return join(destination, file)
  }
  return {
    full: find(/^celeriac-\d.*\.tgz$/),
    tasks: find(/^celeriac-tasks-.*\.tgz$/),
    wheel: find(/^celeriac-.*-py3-none-any\.whl$/),
    lightWheel: find(/^celeriac_celery-.*\.whl$/),
  }
}
