import { cp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect } from 'vitest'
import { listenAsProduction } from '../../packages/queue/test/testing/production-app.ts'
import { root } from '../support/processes.ts'
import type { Projects } from './project.ts'

const runners = [
  { module: 'node:test', args: ['--test'], passed: /pass 4\b/ },
  { module: 'vitest', args: ['node_modules/vitest/vitest.mjs', 'run'], passed: /4 passed/ },
  {
    module: '@jest/globals',
    args: ['--experimental-vm-modules', 'node_modules/jest/bin/jest.js', '--detectOpenHandles'],
    passed: /4 passed/,
  },
]

/** Runs the example's tests with each runner. Only the import of `test` differs. */
export async function checkTestRunners(projects: Projects, project: string): Promise<void> {
  const example = join(root, 'examples', 'testing-tasks')
  const tests = await readFile(join(example, 'orders.test.js'), 'utf8')
  await cp(join(example, 'orders.js'), join(project, 'orders.js'))
  const production = await listenAsProduction()
  const { address } = production
  const env = { BROKER_URL: `amqp://${address}`, RESULTS_URL: `redis://${address}`, NO_COLOR: '1' }
  for (const { module, args, passed } of runners) {
    await writeFile(join(project, 'orders.test.js'), tests.replace("'node:test'", `'${module}'`))
    const { stdout, stderr } = await projects.run(project, process.execPath, [...args, 'orders.test.js'], env)
    expect(stdout + stderr).toMatch(passed)
    expect(stdout + stderr).not.toContain('open handle')
  }
  expect(production.connections).toBe(0)
}
