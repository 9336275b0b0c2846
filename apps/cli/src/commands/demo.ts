import { requireOperatorSystem } from '@celeriac/runtime/system'
import type { AddCommands } from '../cli.ts'
import { readSettings } from '../config.ts'
import { defineCommand } from '../define-command.ts'
import { demoConfigSchema } from '../services/standalone-config.ts'

const shownOptions: ReadonlySet<string> = new Set(['json', 'data-dir', 'python', 'log-level'])

export const demoCommand: AddCommands = (program, cli) => {
  const demo = defineCommand(program, 'demo', { group: 'Services', json: 'demo' })
    .description('train, compare, deploy and query two models on real data, all in one process')
    .addHelpText('after', '\nThe demo also takes every option of `celeriac standalone`.')
    .examples('celeriac demo')
    .jsonNote('Progress messages go to standard error.')
    .settings(demoConfigSchema)
    .action(async (flags: Readonly<Record<string, unknown>>) => {
      requireOperatorSystem('celeriac demo')
      const { config } = await readSettings(demoConfigSchema, flags)
      const { runDemo } = await import('../demo/run-demo.ts')
      await runDemo(config, cli, { json: flags['json'] === true })
    })
  for (const option of demo.options) option.hideHelp(!shownOptions.has(option.name()))
}
