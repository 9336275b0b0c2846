import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { root } from '../support/processes.ts'
import { runInstalledDemo } from './installed-demo.ts'
import { Projects } from './project.ts'

test('a git URL is enough', async () => {
  const projects = await Projects.create()
  onTestFinished(() => projects.remove())
  const project = await projects.install('from-git', [`git+file://${root}`])
  // install.journey.ts creates an environment from this lock, so here the demo borrows that of the checkout.
  const lock = 'packages/operators/requirements.lock'
  expect(await readFile(join(project, 'node_modules/celeriac', lock))).toEqual(
    await readFile(join(root, lock)),
  )
  await runInstalledDemo(projects, project, { env: { CELERIAC_PYTHON: join(root, '.venv/bin/python') } })
}, 900_000)
