import { join } from 'node:path'
import { expect } from 'vitest'
import type { Projects } from './project.ts'

export const commandOf = (project: string): string => join(project, 'node_modules', '.bin', 'celeriac')

export async function runInstalledDemo(
  projects: Projects,
  project: string,
  {
    cwd = project,
    env = {},
  }: { readonly cwd?: string; readonly env?: Readonly<Record<string, string>> } = {},
): Promise<void> {
  const { stdout } = await projects.run(cwd, commandOf(project), ['demo', '--json'], env)
  expect(JSON.parse(stdout)).toMatchObject({
    run: { state: 'succeeded' },
    predictions: [{ prediction: 'malignant' }, { prediction: 'malignant' }],
  })
}
