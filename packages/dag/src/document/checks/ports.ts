import type { AlgorithmManifest, InputPort, OutputPort } from '../../manifest/manifest.ts'

/** How an output suits an input: as it is, or a model in place of the table that it was fitted on. */
export type PortFit = 'same' | 'fitted_table'

/** The edges that may join ports of different types. Clients get this table with the algorithms. */
export const portCoercions = [
  {
    name: 'fitted_table',
    from: 'Model',
    to: 'Table',
    source_takes: 'Table',
    description: 'A Model at a Table port stands for the table that it was fitted on.',
  },
] as const

/** The rule of all wires. Null: they do not fit. */
export function portFit(
  source: Pick<AlgorithmManifest, 'inputs'> | null,
  output: Pick<OutputPort, 'type'>,
  input: Pick<InputPort, 'type'>,
): PortFit | null {
  if (input.type.includes(output.type)) return 'same'
  const coercion = portCoercions.find(
    ({ from, to, source_takes: taken }) =>
      output.type === from &&
      input.type.includes(to) &&
      source?.inputs.some((port) => port.type.includes(taken)) === true,
  )
  return coercion?.name ?? null
}

export interface PortPair {
  readonly output: OutputPort
  readonly input: InputPort
}

/**
 * The ports that an edge written as an id alone (`read: [split]`) can mean. The edge is clear when there is one pair.
 *
 * Only the two algorithms count, so adding or removing another edge never changes the meaning. Required inputs come
 * first, because a step feeds the next one with its table and not with its transform. A model never stands for its table
 * here: `train: [evaluate]` is far more likely a forgotten prediction.
 */
export function shortEdgePorts(
  source: Pick<AlgorithmManifest, 'outputs'>,
  target: Pick<AlgorithmManifest, 'inputs'>,
): readonly PortPair[] {
  const pairs = source.outputs.flatMap((output) =>
    target.inputs.filter(({ type }) => type.includes(output.type)).map((input) => ({ output, input })),
  )
  const required = pairs.filter(({ input }) => input.required)
  if (required.length > 0) return required
  // The tables of a query are all optional, and a single one is t1.
  const first = pairs.filter(({ input }) => input.name === 't1')
  return first.length > 0 ? first : pairs
}

/** A port as problems name it: `1 (model: Model)`. */
export const nameOf = (port: InputPort | OutputPort): string =>
  `${port.index} (${port.name}: ${[port.type].flat().join(' or ')})`

export const listOf = (ports: readonly (InputPort | OutputPort)[]): string =>
  ports.length === 0 ? 'none' : ports.map(nameOf).join(', ')
