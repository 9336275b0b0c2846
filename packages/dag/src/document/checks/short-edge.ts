import type { AlgorithmManifest, InputPort, OutputPort } from '../../manifest/manifest.ts'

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
  return required.length > 0 ? required : pairs
}
