/** The installed package in unusual places and tools. install.journey.ts has the usual ones. */
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, test } from 'vitest'
import { checkBundledCaller } from './bundled-caller.ts'
import { runInstalledDemo } from './installed-demo.ts'
import { packCheckout, Projects } from './project.ts'
import { checkTestRunners } from './test-runners.ts'

let projects: Projects
let tarball: string
let project: string

beforeAll(async () => {
  projects = await Projects.create()
  tarball = (await packCheckout(projects.directory)).full
  project = await projects.install('from-file', ['--ignore-scripts', tarball])
}, 900_000)

afterAll(() => projects.remove())

test('the package runs where it cannot be written to', async () => {
  const installed = join(projects.directory, 'read-only')
  await projects.run(project, 'cp', ['-a', project, installed])
  await projects.run(installed, 'chmod', ['-R', 'a-w', installed])
  const elsewhere = join(projects.directory, 'elsewhere')
  await mkdir(elsewhere)
  await runInstalledDemo(projects, installed, { cwd: elsewhere })
}, 900_000)

test('a caller that esbuild bundles with plain flags runs, and is small', () =>
  checkBundledCaller(projects, project))

test('the example of the testing guide passes in node:test, vitest and Jest', async () => {
  const folder = await projects.install('runners', [
    '--ignore-scripts',
    tarball,
    'zod',
    'jest@30',
    'vitest@4',
  ])
  await checkTestRunners(projects, folder)
}, 900_000)
