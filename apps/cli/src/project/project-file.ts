/** Reads `celeriac.project.yaml`. All targets are checked, so that a gap in production shows before staging is deployed. */
import type { Exact } from '@celeriac/core'
import { defaultDagLimits, exactOf, nodeAt, ProblemList, readYaml, type YamlNode } from '@celeriac/dag'
import { dirname, relative } from 'node:path'
import { z } from 'zod'
import { CliFault } from '../cli-fault.ts'
import { readInput } from '../commands/read-input.ts'

export interface Target {
  readonly project: string
  /** A project without targets has one without a name. */
  readonly name: string | undefined
  readonly server: string | undefined
  readonly startsPaused: boolean
  readonly variables: ReadonlyMap<string, Exact>
}

export interface Project {
  readonly root: string
  readonly name: string
  readonly exclude: readonly string[]
  readonly targets: readonly Target[]
  readonly defaultTarget: string | undefined
}

const mapping = <Shape extends z.ZodRawShape>(shape: Shape) =>
  z.strictObject(shape, {
    error: `expected a mapping with no other keys than ${Object.keys(shape)
      .filter((key) => key !== 'edition')
      .join(', ')}`,
  })
const variablesSchema = z
  .record(
    z.string().regex(/^[A-Za-z]\w*$/),
    z.unknown(),
    'expected names of letters, digits and underscores, each with a value',
  )
  .nullish()
const targetSchema = mapping({
  server: z.url({ protocol: /^https?$/, error: 'expected an http or https URL' }).optional(),
  start_paused: z.boolean('expected true or false').optional(),
  variables: variablesSchema,
})
const projectSchema = mapping({
  name: z.string('expected a name that no other project on your servers has').trim().min(1).max(200),
  // Accepted, without effect.
  edition: z.unknown().optional(),
  default_target: z.string().optional(),
  exclude: z.array(z.string().min(1), 'expected a list of paths').nullish(),
  variables: variablesSchema,
  targets: z.record(z.string().min(1).max(200), targetSchema.nullable()).nullish(),
})

export async function readProject(file: string): Promise<Project> {
  const text = await readInput(file)
  const problems = new ProblemList(text, defaultDagLimits.problems)
  const root = readYaml(text, defaultDagLimits, problems)
  const project = root && checkProject(root, problems)
  if (project !== null && !problems.hasErrors) return { ...project, root: dirname(file) }
  const found = problems.toProblems().map((each) => ({
    ...each,
    ...(each.code === 'empty_document' && { message: 'the project file is empty; it needs a name' }),
    suggestion: each.suggestion ?? null,
    file: relative('.', file),
  }))
  throw new CliFault('invalid', 'the project file has problems', { problems: found })
}

type Refuse = (path: readonly string[], message: string) => void

function checkProject(root: YamlNode, problems: ProblemList): Omit<Project, 'root'> | null {
  problems.locateIn(root)
  const refuse: Refuse = (path, message) =>
    problems.add({ code: 'invalid_value', message, path, atKey: true })
  const { data, error } = projectSchema.safeParse(root.value)
  for (const issue of error?.issues ?? [])
    refuse(
      [...issue.path.map(String), ...(issue.code === 'unrecognized_keys' ? issue.keys.slice(0, 1) : [])],
      issue.message,
    )
  if (data === undefined) return null
  const names = Object.keys(data.targets ?? {})
  if (data.default_target !== undefined && !names.includes(data.default_target))
    refuse(['default_target'], `there is no target ${data.default_target}`)
  const written = [undefined, ...names].flatMap((target) => listVariables(root, target))
  checkValues(written, refuse)
  const targets = (names.length === 0 ? [undefined] : names).map((name): Target => {
    const own = written.filter(({ target, node }) => node.value !== null && (target ?? name) === name)
    const variables = new Map(own.map((each) => [each.name, exactOf(each.node)]))
    for (const each of written)
      if (!variables.has(each.name))
        refuse(
          each.path,
          `${each.name} has no value for ${name ?? 'the project'}; give it one there, or a default under variables`,
        )
    const settings = data.targets?.[name ?? '']
    return {
      project: data.name,
      name,
      server: settings?.server,
      startsPaused: settings?.start_paused === true,
      variables,
    }
  })
  return { name: data.name, exclude: data.exclude ?? [], targets, defaultTarget: data.default_target }
}

function listVariables(root: YamlNode, target: string | undefined) {
  const base = target === undefined ? ['variables'] : ['targets', target, 'variables']
  const holder = nodeAt(root, ...base)
  const entries = holder?.kind === 'mapping' ? [...holder.entries] : []
  return entries.map(([name, { node }]) => ({ name, node, target, path: [...base, name] }))
}

function checkValues(written: ReturnType<typeof listVariables>, refuse: Refuse): void {
  const typeOf = (node: YamlNode): string =>
    ({ scalar: typeof node.value, sequence: 'list', mapping: 'mapping' })[node.kind]
  const given = written.filter(({ node }) => node.value !== null)
  for (const { name, node, path } of given) {
    const usual = typeOf(given.find((each) => each.name === name)?.node ?? node)
    if (typeOf(node) !== usual) refuse(path, `${name} is a ${usual} elsewhere, but a ${typeOf(node)} here`)
    if (JSON.stringify(node.value).includes('${{'))
      refuse(path, `${name} cannot hold a reference; write that in the document, beside the variable`)
  }
}
