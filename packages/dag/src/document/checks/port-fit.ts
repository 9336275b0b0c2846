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
