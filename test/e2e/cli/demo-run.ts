import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { projectCommand } from '../../support/project-command.ts'

/** Runs `npm run demo` with this Node.js. */
export async function checkDemo(node: string): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-demo-'))
  onTestFinished(() => rm(directory, { recursive: true, force: true }))
  const printed = await projectCommand('demo.mjs', ['--data-dir', directory], { node })
  for (const line of [
    /✓ succeeded {2}deploy_gbdt/,
    /^metric +evaluate_logistic_regression +evaluate_gbdt\nauc +0\.99\d+ +0\.99/m,
    /^breast-cancer-gbdt v1 +malignant +0\.9\d+ +malignant/m,
    /^done in /m,
  ])
    expect(printed, node).toMatch(line)
}
