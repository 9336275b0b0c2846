import { requireOperatorSystem } from '@celeriac/runtime/system'
import type { AddCommands } from '../../cli.ts'
import { readSettings } from '../../config.ts'
import { defineCommand } from '../../define-command.ts'
import { demoConfigSchema } from '../../services/standalone-config.ts'

export const demoCommand: AddCommands = (program, cli) => {
  defineCommand(program, 'demo', { group: 'Services', json: 'demo' })
    .description('train, compare, deploy and query two models on real data, all in one process')
    .firstScreen(3, 'train, deploy and query two models on sample data')
    .commonOptions('--data-dir', '--python', '--log-level')
    .examples('celeriac demo')
    .jsonNote('Progress messages go to standard error.')
    .settings(demoConfigSchema)
    .action(async (flags: Readonly<Record<string, unknown>>) => {
      requireOperatorSystem('celeriac demo')
      const { config } = await readSettings(demoConfigSchema, flags)
      const { runDemo } = await import('../../demo/run-demo.ts')
      await runDemo(config, cli, { json: flags['json'] === true })
    })
}
