import { printResult, withServer, type AddCommands } from '../cli.ts'
import { connect } from '../client/connect.ts'
import { auditTable } from '../output/account-tables.ts'
import { withPage, type PageFlags } from './page-options.ts'

export const auditCommand: AddCommands = (program, { io }) => {
  withPage(withServer(program.command('audit')))
    .description('show the audit log, newest first (admin only)')
    .action(async (flags: PageFlags) => {
      const { limit, cursor } = flags
      const page = await (await connect(flags)).listAudit({ limit, cursor })
      printResult(io, flags, page, () => auditTable(page.items, io) || 'nothing yet')
    })
}
