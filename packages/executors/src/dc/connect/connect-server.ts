import { AppError, messageOf } from '@celeriac/core'
import type { PythonCommand } from '@celeriac/python-pool'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Platform } from '../platforms.ts'
import { connectVersionsSchema, type ConnectVersions } from './connect-versions.ts'
import type { Session } from './session-record.ts'

/** A Spark Connect server, as a worker needs it beside its operators. Its texts are sentences for people. */
export interface ConnectServer {
  /** The address for a client. It may hold a token. */
  readonly remote: string
  /** Opens a connection and no more, so it is cheap enough to come before every operator. */
  reach(): Promise<string>
  describe(): Promise<string>
  readVersions(): Promise<ConnectVersions>
  /** Rejects unless this machine sees what the cluster writes below the path or s3:// URL. */
  tryStore(path: string): Promise<string>
  interrupt(session: Session): Promise<string>
}

const defaultPort = 15_002
const reachLimitMs = 5_000
const requestLimitS = 120

export function connectServer(
  platform: Pick<Platform, 'url' | 'token'>,
  python: PythonCommand,
): ConnectServer {
  const remote = remoteOf(platform)
  return {
    remote,
    reach: () => reach(remote),
    describe: async () => {
      await reach(remote)
      return ask(python, { action: 'describe', remote })
    },
    readVersions: async () =>
      connectVersionsSchema.parse(JSON.parse(await ask(python, { action: 'read_versions', remote }))),
    tryStore: (path) => ask(python, { action: 'try_store', remote, path }),
    interrupt: (session) => ask(python, { action: 'interrupt', remote, ...session }),
  }
}

/** Spark Connect takes the token as a parameter of its address, and parameters only after a slash. */
function remoteOf({ url, token }: Pick<Platform, 'url' | 'token'>): string {
  const [server = '', ...parameters] = url.split(';').filter((part) => part !== '')
  if (token !== undefined) parameters.push(`token=${encodeURIComponent(token)}`)
  return [server.replace(/\/*$/, '/'), ...parameters].join(';')
}

async function reach(remote: string): Promise<string> {
  if (!URL.canParse(remote))
    throw new AppError('CONFIG_INVALID', 'the url of Spark Connect must have the form sc://host:port')
  const { hostname, port: given } = new URL(remote)
  const port = given === '' ? defaultPort : Number(given)
  const server = `Spark Connect at ${hostname}:${port}`
  const socket = connect({ host: hostname.replace(/^\[|\]$/g, ''), port, timeout: reachLimitMs })
  socket.once('timeout', () => socket.destroy(new Error('no answer')))
  try {
    await once(socket, 'connect')
    return server
  } catch (error) {
    const reason = (error as NodeJS.ErrnoException).code ?? messageOf(error)
    throw new AppError('EXECUTOR_UNAVAILABLE', `${server} cannot be reached (${reason})`)
  } finally {
    socket.destroy()
  }
}

/** A process of its own asks, because every process of the pool may be busy with the very work that is to end. */
function ask(
  { command, env, cwd }: PythonCommand,
  request: Readonly<Record<string, string>>,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = { env, cwd, timeout: requestLimitS * 1_000 }
    const child = execFile(
      command,
      ['-P', '-m', 'celeriac.spark.control'],
      options,
      (error, stdout, stderr) => {
        if (error === null) resolve(lastLineOf(stdout))
        else if (error.killed === true)
          reject(new Error(`Spark Connect did not answer within ${requestLimitS} s`))
        else reject(new Error(lastLineOf(stdout) || lastLineOf(stderr) || error.message))
      },
    )
    // A process that ends before it reads is reported by its exit.
    child.stdin?.on('error', () => undefined).end(JSON.stringify(request))
  })
}

const lastLineOf = (text: string): string => text.trim().split('\n').at(-1) ?? ''
