/** Chooses the project and the target of a command, and keeps a target's values from the server of another. */
import { Option } from 'commander'
import { existsSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { usageFault } from '../cli-fault.ts'
import type { RemoteFlags } from '../cli.ts'
import { placeOf } from '../client/place.ts'
import { clientConfigSchema, processEnv, readSettings } from '../config.ts'
import type { CliCommand } from '../define-command.ts'
import type { Project, Target } from './project-file.ts'

export const projectFileName = 'celeriac.project.yaml'

export interface TargetFlags {
  readonly target?: string | undefined
}

export const targetOption = (): Option =>
  new Option('--target <name>', `the target of ${projectFileName} whose variables apply (CELERIAC_TARGET)`)

export const syntaxOption = (): Option =>
  new Option('--no-syntax-check', 'do not parse the Python and SQL of operators on this machine')

export const isFolder = (path: string): boolean => existsSync(path) && statSync(path).isDirectory()

/** The project around a file or folder. The search ends with the repository. Standard input has none unless a target is named. */
export async function findProject(path: string, { target }: TargetFlags): Promise<Project | null> {
  if (path === '-' && target === undefined) return null
  for (let folder = resolve(path); ; folder = dirname(folder)) {
    const file = join(folder, projectFileName)
    if (existsSync(file)) return (await import('./project-file.ts')).readProject(file)
    if (existsSync(join(folder, '.git')) || dirname(folder) === folder) break
  }
  if (target === undefined) return null
  throw usageFault(
    `--target needs a ${projectFileName} beside ${path} or above it; celeriac init project writes one`,
  )
}

export const namedTarget = ({ target }: TargetFlags): string | undefined =>
  target ?? (processEnv()['CELERIAC_TARGET'] || undefined)

export function chooseTarget({ targets, defaultTarget }: Project, flags: TargetFlags): Target {
  const name = namedTarget(flags) ?? defaultTarget
  const found =
    name === undefined && targets.length === 1 ? targets[0] : targets.find((each) => each.name === name)
  if (found !== undefined) return found
  const names = targets.flatMap((each) => each.name ?? []).join(', ') || 'none'
  const cause = name === undefined ? 'choose a target with --target' : `there is no target ${name}`
  throw usageFault(`${cause}; ${projectFileName} has ${names}`)
}

/** Null outside a project. */
export async function findTarget(path: string, flags: TargetFlags): Promise<Target | null> {
  const project = await findProject(path, flags)
  return project && chooseTarget(project, flags)
}

const identify = (server: string): string =>
  new URL(server).href.replaceAll(/^\w+:\/\/|\/+$/g, '').replace(/^localhost(?=[:/]|$)/, '127.0.0.1')

/**
 * The flags with the server of the target. Only a target that the user has named chooses the server, so that a file in a
 * repository cannot send their token elsewhere by itself. Throws if the server is not the target's.
 */
export async function aimAtTarget(path: string, flags: RemoteFlags & TargetFlags): Promise<RemoteFlags> {
  const project = await findProject(path, flags)
  if (project === null) return flags
  const target = chooseTarget(project, flags)
  const { server } = await placeOf(flags)
  const owners = project.targets.filter(
    (each) => each.server !== undefined && identify(each.server) === identify(server),
  )
  if (owners.includes(target) || (target.server === undefined && owners.length === 0)) return flags
  const { origins } = await readSettings(clientConfigSchema, { ...flags })
  const isChosen = origins.server !== 'default' || origins.context !== 'default'
  if (target.server !== undefined && namedTarget(flags) !== undefined && !isChosen)
    return { ...flags, server: target.server }
  throw usageFault(
    owners[0] === undefined
      ? `the target ${target.name} is for ${target.server}, not ${server}; pass --target without another server, or change ${projectFileName}`
      : `${server} is the server of the target ${owners[0].name}, so it cannot get the values of ${target.name}; pass --target ${owners[0].name}`,
  )
}

/** For a command that sends the file or folder of its first argument to a server. */
export const withTarget = (command: CliCommand): CliCommand =>
  command.addOption(targetOption()).hook('preAction', async () => {
    const { server } = await aimAtTarget(command.args[0] ?? '.', command.opts())
    if (server !== undefined) command.setOptionValue('server', server)
  })
