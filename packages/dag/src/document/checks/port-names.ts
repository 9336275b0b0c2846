import type { InputPort, OutputPort } from '../../manifest/manifest.ts'

/** A port as problems name it: `1 (model: Model)`. */
export const nameOf = (port: InputPort | OutputPort): string =>
  `${port.index} (${port.name}: ${[port.type].flat().join(' or ')})`

export const listOf = (ports: readonly (InputPort | OutputPort)[]): string =>
  ports.length === 0 ? 'none' : ports.map(nameOf).join(', ')
