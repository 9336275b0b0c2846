import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../support/processes.ts'

/** Returns the arguments of each `rabbitmqctl` command that the guide's set-up shows. */
export function readDocumentedCommands(): string[][] {
  const page = readFileSync(join(root, 'docs/operations/services.md'), 'utf8')
  const section = page.slice(page.indexOf('### Set up a cluster'), page.indexOf('### Convert existing'))
  return [...section.replaceAll('\\\n', '').matchAll(/^rabbitmqctl (.*)$/gm)].map(([, line]) =>
    line.match(/'[^']*'|\S+/g).map((word) => word.replaceAll("'", '').replace(/^USER$/, 'guest')),
  )
}
