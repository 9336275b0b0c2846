/** The first command that anybody runs. install.journey.ts runs the demo on the oldest Node.js. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { listNodes } from '../../support/nodes.ts'
import { projectCommand } from '../../support/project-command.ts'

test('the demo trains, deploys and asks two models on the newest Node.js', async () => {
  const node = (await listNodes()).at(-1)!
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
})
