/** The first command that anybody runs, on the oldest and the newest Node.js that are supported. */
import { test } from 'vitest'
import { listNodes } from '../../support/nodes.ts'
import { checkDemo } from './demo-run.ts'

test('the demo trains, deploys and asks two models on each of them', async () => {
  for (const node of await listNodes()) await checkDemo(node)
}, 1_200_000)
