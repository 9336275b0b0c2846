import { expect, onTestFinished, test } from 'vitest'
import { root } from '../support/processes.ts'
import { Projects } from './project.ts'

test('a git URL is enough', async () => {
  const projects = await Projects.create()
  onTestFinished(() => projects.remove())
  const project = await projects.install('from-git', [`git+file://${root}`])
  const { stdout } = await projects.run(project, 'node_modules/.bin/celeriac', ['demo', '--json'])
  expect(JSON.parse(stdout)).toMatchObject({
    run: { state: 'succeeded' },
    predictions: [{ prediction: 'malignant' }, { prediction: 'malignant' }],
  })
}, 900_000)
