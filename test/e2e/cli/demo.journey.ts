/** The first command that anybody runs. install.journey.ts runs the demo on the oldest Node.js. */
import { test } from 'vitest'
import { listNodes } from '../../support/nodes.ts'
import { checkDemo } from './demo-run.ts'

test('the demo trains, deploys and asks two models on the newest Node.js', async () => {
  await checkDemo((await listNodes()).at(-1)!)
})
