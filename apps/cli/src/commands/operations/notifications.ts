import type { QueryOf } from '@celeriac/client'
import { notificationStates } from '@celeriac/core'
import { Option } from 'commander'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { runIdOf } from '../../client/run-reference.ts'
import { defineClientCommand, defineCommand } from '../../define-command.ts'
import { notificationLines, targetTable } from '../../output/notification-tables.ts'
import { withPage, type PageFlags } from '../options.ts'

interface ListFlags extends PageFlags {
  readonly state?: string
  readonly run?: string
}

export const notificationCommands: AddCommands = (program, cli) => {
  const { io } = cli
  const notifications = defineCommand(program, 'notifications', { group: 'Runs' })
    .description('webhook, e-mail and task notifications about runs')
    .examples('celeriac notifications list')

  withPage(defineClientCommand(notifications, 'list', { json: 'notificationPage' }))
    .description('list notifications and their delivery status, newest first')
    .examples('celeriac notifications list --state failed', 'celeriac notifications list --run latest')
    .addOption(new Option('--state <state>', 'only notifications in this state').choices(notificationStates))
    .option('--run <run>', 'only notifications of this run: its id, an id prefix, or latest')
    .action(async (flags: ListFlags) => {
      const client = await connect(flags)
      const { limit, cursor, state, run } = flags
      const query = { limit, cursor, state, run_id: run && (await runIdOf(client, run)) }
      const page = await client.listNotifications(query as QueryOf<'listNotifications'>)
      printResult(io, flags, page, () => notificationLines(page.items, io))
    })

  defineClientCommand(notifications, 'targets', { json: 'notificationTargetList' })
    .description('list the targets that documents can use')
    .examples('celeriac notifications targets')
    .action(async (flags: RemoteFlags) => {
      const list = await (await connect(flags)).listNotificationTargets()
      const none = 'no targets; an administrator sets them up in CELERIAC_NOTIFY_TARGETS'
      printResult(io, flags, list, () => targetTable(list.items, io) || none)
    })

  defineClientCommand(notifications, 'test', { json: 'notificationTest' })
    .description('send a test message to a target (admin only)')
    .examples('celeriac notifications test on-call')
    .jsonNote('Also printed when delivery fails (exit code 1).')
    .argument('<target>', 'name of the target')
    .action(async (name: string, flags: RemoteFlags) => {
      const client = await connect(flags)
      const tried = await client.testNotificationTarget(name)
      printResult(io, flags, tried, () =>
        tried.is_delivered ? `delivered to ${name}` : `not delivered: ${tried.error}`,
      )
      if (!tried.is_delivered) cli.end('runFailed')
    })

  defineClientCommand(notifications, 'resend', { json: 'notification' })
    .description('retry a notification now (admin only)')
    .examples('celeriac notifications resend 7c0e5a52-3b1f-4d0c-9a67-2f4be1d0c8a3')
    .argument('<id>', 'id of the notification')
    .action(async (id: string, flags: RemoteFlags) => {
      const client = await connect(flags)
      const due = await client.resendNotification(id)
      printResult(io, flags, due, () => `queued for ${due.target}; see celeriac notifications list`)
    })
}
