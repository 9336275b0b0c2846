/** The installed package in the tutorials, and in unusual places and tools. install.journey.ts has the README. */
import { testAmqpUrl, uniqueName } from '@celeriac/testkit'
import { mkdir, readFile } from 'node:fs/promises'
import { basename, delimiter, join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { openVhost } from '../soak/src/own-vhost.ts'
import { freePort, root } from '../support/processes.ts'
import { checkBundledCaller } from './bundled-caller.ts'
import { runInstalledDemo } from './installed-demo.ts'
import { packCheckout } from './pack-checkout.ts'
import { Projects } from './project.ts'
import { checkTestRunners } from './test-runners.ts'
import { followTutorial } from './tutorial.ts'

let projects: Projects
let project: string

beforeAll(async () => {
  projects = await Projects.create()
  const { full } = await packCheckout(projects)
  project = await projects.install('from-file', ['--ignore-scripts', full])
}, 900_000)

afterAll(() => projects.remove())

async function copyProject(name: string): Promise<string> {
  const folder = join(projects.directory, name)
  await projects.run(project, 'cp', ['-a', project, folder])
  return folder
}

test('the package runs where it cannot be written to', async () => {
  const installed = await copyProject('read-only')
  await projects.run(installed, 'chmod', ['-R', 'a-w', installed])
  const elsewhere = join(projects.directory, 'elsewhere')
  await mkdir(elsewhere)
  await runInstalledDemo(projects, installed, { cwd: elsewhere })
}, 900_000)

async function followPage(path: string): Promise<void> {
  const folder = await copyProject(basename(path, '.md'))
  const broker = await openVhost(testAmqpUrl(), uniqueName('tutorial'))
  onTestFinished(() => broker.close())
  const port = await freePort()
  const server = `http://127.0.0.1:${port}`
  // The only changes: a virtual host and ports of the test's own.
  const page = (await readFile(join(root, path), 'utf8'))
    .replaceAll('amqp://localhost', broker.url)
    .replaceAll('http://127.0.0.1:8780', server)
    .replaceAll('celeriac standalone', `$& --http-port ${port}`)
  // install.md puts the command on the PATH in this way.
  const PATH = `${join(folder, 'node_modules', '.bin')}${delimiter}${process.env['PATH']}`
  const env = { PATH, CELERIAC_HTTP_PORT: '0', CELERIAC_SERVER: server }
  const printed = await followTutorial(page, { projects, project: folder, env })
  expect(printed).toContain(' is ready')
  // Here the output is a pipe, as for a log file, so it must not hold a sign-in link.
  expect(printed).not.toContain('#link=')
}

test.each(['docs/getting-started/tasks.md', 'docs/getting-started/pipelines.md'])(
  'the code and commands of %s work as written',
  followPage,
)

test('a caller that esbuild bundles with plain flags runs, and is small', () =>
  checkBundledCaller(projects, project))

test('the example of the testing guide passes in node:test, vitest and Jest', async () => {
  const folder = await copyProject('runners')
  await projects.run(folder, 'npm', ['install', '--ignore-scripts', 'zod', 'jest@30', 'vitest@4'])
  await checkTestRunners(projects, folder)
}, 900_000)
