import {
  connectionCheckMarginS,
  connectionCheckReplySchema,
  connectionCheckRequestSchema,
  type ConnectionCheckReply,
} from '@celeriac/contracts/messages'
import { isOpenToTeams, type JsonObject } from '@celeriac/core'
import type { PythonCommand } from '@celeriac/executors'
import { execFile } from 'node:child_process'
import type { DeferredPython } from '../python/deferred-python.ts'
import type { Connections } from './connections-setting.ts'
import { createWorkerMasker, includeConnections } from './redaction.ts'
import { selectConnections } from './with-connections.ts'

/**
 * Tries the requested connections with the drivers that operators use. It starts a process of its own, so a worker with
 * no free slot answers too, and a driver that hangs can be killed.
 */
export async function checkConnections(
  request: JsonObject,
  connections: Connections,
  python: PythonCommand,
  deferred?: DeferredPython,
): Promise<ConnectionCheckReply> {
  const { names: asked, teams, timeout_s: timeoutS } = connectionCheckRequestSchema.parse(request)
  const names = asked.filter((name) => isOpenToTeams(connections[name]?.allowList, teams))
  const json = selectConnections(connections, names)
  const delay = await deferred?.check()
  if (delay) {
    const message = `not checked: ${delay.message}${delay.state === 'pending' ? '; try again in a minute' : ''}`
    return Object.keys(json).map((name) => ({ name, ok: false, message }))
  }
  const { maskText } = includeConnections(createWorkerMasker(connections), connections, names)
  const limitS = timeoutS + connectionCheckMarginS
  const results = await new Promise<ConnectionCheckReply>((resolve) => {
    const options = { env: python.env, timeout: limitS * 1_000, killSignal: 'SIGKILL' } as const
    const child = execFile(
      deferred?.command ?? python.command,
      ['-P', '-m', 'celeriac.connection_check'],
      options,
      (error, stdout, stderr) => {
        const cause =
          error?.killed === true
            ? `it took over ${limitS} s`
            : stderr.trim().split('\n').at(-1) || error?.message
        const message = `the check did not finish: ${cause}`
        resolve(readReply(stdout) ?? Object.keys(json).map((name) => ({ name, ok: false, message })))
      },
    )
    // The callback reports a process that did not start or read its input.
    child.stdin?.on('error', () => undefined)
    // Secrets go through standard input, because other users can read a command line.
    child.stdin?.end(JSON.stringify({ connections: json, timeout_s: timeoutS }))
  })
  return results.map((result) => ({ ...result, message: maskText(result.message) }))
}

function readReply(stdout: string): ConnectionCheckReply | undefined {
  try {
    return connectionCheckReplySchema.parse(JSON.parse(stdout.trim().split('\n').at(-1) ?? ''))
  } catch {
    return undefined
  }
}
