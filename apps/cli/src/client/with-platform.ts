/** Lets `train`, `predict`, `run` and `models` work with nothing running. `services/on-demand.ts` is the other side. */
import type { Client } from '@celeriac/client'
import { isFinalRunState } from '@celeriac/core'
import { systemName } from '@celeriac/runtime/system'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Cli, RemoteFlags } from '../cli.ts'
import { CliFault, toFault } from '../cli-fault.ts'
import { exitCodes } from '../exit-codes.ts'
import { findProject, namedTarget, type TargetFlags } from '../project/targets.ts'
import { connect, connectTo, findLogin } from './connect.ts'
import { findRunningServer, needsManualStart, startTurnPath } from './installation.ts'
import { placeOf, type Place } from './place.ts'
import { isTyped } from './read-secret.ts'

/** `celeriac standalone` serves a single command when its process has this name. */
export const onDemandName = 'celeriac-on-demand'

export const standaloneNote =
  'for the console, schedules and other commands, keep the platform running: celeriac standalone'

interface StartOptions extends TargetFlags {
  /** Where the search for a project begins. */
  readonly path?: string
  /** The work could only fail in a new installation. */
  readonly mustExist?: boolean
}

/** If `isOnDemand`, the platform stops when this work ends, so the work must wait for its runs. */
export type PlatformWork<T> = (client: Client, isOnDemand: boolean) => Promise<T>

/** Runs `work` on the configured or running server. If there is neither, the embedded platform runs meanwhile. */
export async function withPlatform<T>(
  flags: RemoteFlags,
  cli: Cli,
  work: PlatformWork<T>,
  options: StartOptions = {},
): Promise<T> {
  const place = await placeOf(flags)
  if (!(await needsStart(place, options))) return work(await connect(flags), false)
  if (options.mustExist === true && !existsSync(place.dataDir))
    throw new CliFault('unavailable', `no server is configured, and no ${place.dataDir} was found`, {
      hint: 'run this in the folder where you trained the model, or name a server with --server or CELERIAC_SERVER',
    })
  const { client, isOnDemand } = await startPlatform(place, flags, cli)
  try {
    return await work(client, isOnDemand)
  } catch (cause) {
    if (!isOnDemand || !(cause instanceof CliFault) || cause.reason !== 'interrupted') throw cause
    const runId = cause.details['run_id']
    // Otherwise the next command would finish the run, and it might replace a model that nobody wants replaced.
    if (typeof runId === 'string' && (isTyped() || process.stderr.isTTY))
      throw new CliFault('interrupted', await cancelRun(client, runId), { cause })
    throw new CliFault('interrupted', 'interrupted; the run continues when the platform next starts', {
      hint: 'to finish it, run `celeriac standalone`; `celeriac cancel latest` in a second terminal then stops it',
      cause,
    })
  }
}

/** For short commands that start no run. Without an installation here, it connects as every other command does. */
export async function connectOrStart(flags: RemoteFlags, cli: Cli): Promise<Client> {
  const place = await placeOf(flags)
  const isStopped = existsSync(join(place.dataDir, 'pglite')) && (await needsStart(place, {}))
  return isStopped ? (await startPlatform(place, flags, cli)).client : connect(flags)
}

/** The platform stops when the command ends. */
async function startPlatform(
  place: Place,
  flags: RemoteFlags,
  cli: Cli,
): Promise<{ readonly client: Client; readonly isOnDemand: boolean }> {
  const { server, isOnDemand, stop } = await launchPlatform(place.dataDir, flags)
  cli.defer(stop)
  const client = await connectTo({ ...place, server })
  if (isOnDemand && flags.json !== true) {
    const { items } = await client.listRuns({ state: 'running', limit: 5 })
    for (const run of items)
      cli.io.err(`the unfinished run ${run.id} of ${run.dag_name} continues until this command ends`)
  }
  return { client, isOnDemand }
}

/** A cancellation is a message, which the platform loses if it stops first. So this waits for the run to end. */
async function cancelRun(client: Client, runId: string): Promise<string> {
  await client.cancelRun(runId).catch((error: unknown) => {
    if (toFault(error).reason !== 'conflict') throw error
  })
  let state = ''
  for await (const run of client.followRun(runId)) if (isFinalRunState((state = run.state))) break
  return state === 'cancelled' ? 'interrupted; the run is cancelled' : `interrupted, but the run has ${state}`
}

export async function needsStart(place: Place, options: StartOptions): Promise<boolean> {
  const { dataDir } = place
  if (place.isConfigured || place.token !== null || systemName === 'win32') return false
  if (needsManualStart(dataDir) || (await findLogin(place)) !== null) return false
  // The platform of another command can stop at any moment, so this one waits for its own turn.
  const isTurnTaken = (): boolean => existsSync(`${startTurnPath(dataDir)}.lock`)
  if (!isTurnTaken() && (await findRunningServer(dataDir)) !== null && !isTurnTaken()) return false
  const project = await findProject(options.path ?? '.', options)
  const chosen = namedTarget(options) ?? project?.defaultTarget
  return !project?.targets.some(({ name, server }) => server !== undefined && (chosen ?? name) === name)
}

interface LaunchedPlatform {
  readonly server: string
  /** False if `celeriac standalone` has started meanwhile. */
  readonly isOnDemand: boolean
  readonly stop: () => Promise<unknown>
}

/** A child process keeps the services out of this command's bundle, and stops in good order even if this one is killed. */
async function launchPlatform(dataDir: string, { config }: RemoteFlags): Promise<LaunchedPlatform> {
  const { spawn } = await import('node:child_process')
  const { createInterface } = await import('node:readline')
  const command = join(import.meta.dirname, '../../bin/celeriac.cjs')
  const args = ['standalone', '--data-dir', dataDir, ...(config === undefined ? [] : ['--config', config])]
  const child = spawn(process.execPath, [command, ...args], {
    argv0: onDemandName,
    // Ctrl-C must reach only the command, which may need the platform to clean up.
    detached: true,
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const exited = new Promise((resolve) => child.once('exit', resolve).once('error', resolve))
  const stop = (): Promise<unknown> => {
    child.stdin.destroy()
    return exited
  }
  for await (const line of createInterface({ input: child.stdout })) {
    const [, how, server] = /^(started|found) (http:\S+)$/.exec(line) ?? []
    if (server !== undefined) return { server, isOnDemand: how === 'started', stop }
  }
  const reason = (await stop()) === exitCodes.config.code ? 'config' : 'unavailable'
  throw new CliFault(reason, 'the embedded platform did not start')
}
