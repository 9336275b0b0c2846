import type { AlgorithmManifest, ParamSpec } from '@celeriac/dag'
import { serviceSettings } from '@celeriac/runtime/config'
import { printResult, type AddCommands } from '../../cli.ts'
import { readSettings } from '../../config.ts'
import { CliFault } from '../../cli-fault.ts'
import { defineCommand } from '../../define-command.ts'
import { installedAlgorithms, manifestFaultLine } from '../../installed-algorithms.ts'
import type { Io } from '../../io.ts'
import { renderTable } from '../../output/table.ts'

const algorithmsConfigSchema = { algorithmsDir: serviceSettings.algorithmsDir } as const

interface ListFlags {
  readonly all?: boolean
  readonly json?: boolean
}

/** Works without a server, from the manifests of this machine. */
export const algorithmCommands: AddCommands = (program, { io }) => {
  defineCommand(program, 'algorithms', { group: 'Data and models', json: 'algorithmList' })
    .description('list the algorithms, or describe one (offline)')
    .examples('celeriac algorithms', 'celeriac algorithms gbdt')
    .jsonWith('<name>', 'algorithm')
    .settings(algorithmsConfigSchema)
    .argument('[name]', 'plain or full name')
    .option('--all', 'include algorithms meant for tests')
    .action(async (name: string | undefined, flags: ListFlags) => {
      const { config } = await readSettings(algorithmsConfigSchema, { ...flags })
      const catalog = await installedAlgorithms(config.algorithmsDir, (fault) =>
        io.err(manifestFaultLine(fault)),
      )
      const withPlainName = (manifest: AlgorithmManifest): AlgorithmManifest => ({
        ...manifest,
        plain_name: catalog.plainName(manifest.algo_name),
      })
      if (name === undefined) {
        const shown = catalog
          .all()
          .filter((manifest) => flags.all === true || !manifest.hidden)
          .map(withPlainName)
        printResult(io, flags, { items: shown }, () => listTable(shown, io))
        return
      }
      const manifest = catalog.get(name)
      const { namesLike, nearestName, spellManifest, suggestAlgorithm } = await import('@celeriac/dag')
      if (manifest === undefined) {
        const near = suggestAlgorithm(name, catalog) ?? nearestName(name, namesLike(name, catalog))
        throw new CliFault('notFound', `there is no algorithm ${name}`, {
          hint: near === undefined ? 'celeriac algorithms lists them' : `did you mean ${near}?`,
        })
      }
      const shown = withPlainName(manifest)
      printResult(io, flags, shown, () => descriptionLines(spellManifest(shown, name), io))
    })
}

const nameOf = (manifest: AlgorithmManifest): string => manifest.plain_name ?? manifest.algo_name

const listTable = (manifests: readonly AlgorithmManifest[], io: Io): string =>
  renderTable<AlgorithmManifest>(
    [
      { title: 'algorithm', value: nameOf },
      { title: '名称', value: (manifest) => manifest.cn_name, shrinksTo: 8 },
      { title: 'category', value: (manifest) => manifest.category },
      { title: 'inputs', value: (manifest) => inputsOf(manifest), shrinksTo: 6 },
      { title: 'outputs', value: (manifest) => outputsOf(manifest), shrinksTo: 6 },
    ],
    manifests.toSorted((a, b) => nameOf(a).localeCompare(nameOf(b))),
    io,
  )

const inputsOf = (manifest: AlgorithmManifest): string =>
  manifest.inputs.map((port) => `${port.type.join('|')}${port.required ? '' : '?'}`).join(', ')
const outputsOf = (manifest: AlgorithmManifest): string =>
  manifest.outputs.map((port) => port.type).join(', ')

const spellDefault = ({ 'x-default-json': json, default: value = null }: ParamSpec): string =>
  typeof json === 'string' ? json : JSON.stringify(value)

function descriptionLines(manifest: AlgorithmManifest, io: Io): string[] {
  const required = new Set((manifest.params['required'] as readonly string[] | undefined) ?? [])
  const params = Object.entries(manifest.params.properties)
  const ports = [
    ...manifest.inputs.map(
      (port) =>
        `  in  ${port.index}  ${port.name}: ${port.type.join(' or ')}${port.required ? '' : ' (optional)'}`,
    ),
    ...manifest.outputs.map((port) => `  out ${port.index}  ${port.name}: ${port.type}`),
  ]
  return [
    // Chinese texts default to the English ones, which are shown once.
    [
      ...new Set([
        io.paint('bold', nameOf(manifest)),
        manifest.algo_name,
        manifest.en_name,
        manifest.cn_name,
      ]),
    ].join('  '),
    ...new Set([manifest.description, manifest.cn_description]),
    '',
    ...ports,
    '',
    renderTable<(typeof params)[number]>(
      [
        { title: 'parameter', value: ([name]) => name },
        { title: 'type', value: ([, spec]) => [spec.type].flat().join('|'), shrinksTo: 6 },
        {
          title: 'default',
          value: ([name, spec]) => (required.has(name) ? 'required' : spellDefault(spec)),
          shrinksTo: 8,
        },
        { title: 'description', value: ([, spec]) => descriptionOf(spec), shrinksTo: 20 },
      ],
      params,
      io,
    ),
  ]
}

const descriptionOf = (spec: ParamSpec): string =>
  Array.isArray(spec['enum'])
    ? `${spec.description} One of ${spec['enum'].map((value) => JSON.stringify(value)).join(', ')}.`
    : spec.description
