import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../support/processes.ts'

/** Returns the arguments of each `rabbitmqctl` command in a section of the manual, by default the cluster's set-up. */
export function readDocumentedCommands(
  path = 'docs/operations/services.md',
  heading = '### Set up a cluster',
): string[][] {
  const [section] = readFileSync(join(root, path), 'utf8').split(`\n${heading}\n`)[1].split('\n##')
  return [...section.replaceAll('\\\n', '').matchAll(/^rabbitmqctl (.*)$/gm)].map(([, line]) =>
    line.match(/'[^']*'|\S+/g).map((word) => word.replaceAll("'", '').replace(/^USER$/, 'guest')),
  )
}
