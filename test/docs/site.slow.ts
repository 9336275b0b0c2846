import { expect, test } from 'vitest'
import { projectCommand } from '../support/project-command.ts'

// links.test.ts finds dead links in CI.
test('the documentation site builds', async () => {
  expect(await projectCommand('docs.mjs', ['--build'])).toContain('build complete')
})
