import { execFileSync } from 'node:child_process'
import { projectCommand } from './project-command.ts'

const versionOf = (node: string): string => execFileSync(node, ['--version'], { encoding: 'utf8' })

/** This Node.js and the two ends of the supported range, from the oldest to the newest. */
export async function listNodes(): Promise<string[]> {
  const others = (await projectCommand('test/other-node.mjs')).trim().split('\n')
  return [process.execPath, ...others].toSorted((a, b) =>
    versionOf(a).localeCompare(versionOf(b), 'en', { numeric: true }),
  )
}
