import { isMapping, type JsonObject, type JsonValue } from '@celeriac/core'

const oneTable = [{ name: 'table', type: 'Table' }]

/** `drop_outliers` → `Drop outliers` */
const titleOf = (name: string): string => name.charAt(0).toUpperCase() + name.slice(1).replaceAll('_', ' ')

/**
 * Fills in what a manifest may leave out. Chinese texts default to the English ones. Malformed parts are left for the
 * manifest's check to report. Python's `manifest_defaults` does the same.
 */
export function completeManifest(content: unknown): unknown {
  const given = content as JsonValue
  if (!isMapping(given)) return content
  const algoName = typeof given['algo_name'] === 'string' ? given['algo_name'] : 'algorithm'
  const {
    en_name: name = titleOf(algoName.replace(/^algo_(local_|dc_)?/, '')),
    description = name,
    category = 'preprocess',
    inputs = oneTable,
    outputs = oneTable,
    params = {},
  } = given
  return {
    manifest_version: 1,
    en_name: name,
    cn_name: textOr(name, algoName),
    category,
    cn_category: textOr(category, algoName),
    description: textOr(description, algoName),
    cn_description: textOr(description, algoName),
    executor: algoName.startsWith('algo_dc_') ? 'dc' : 'local',
    deterministic: false,
    ...given,
    inputs: completePorts(inputs, (port) => ({ required: true, cn_name: textOr(port['name'], 'input') })),
    outputs: completePorts(outputs, () => ({})),
    params: isMapping(params) ? completeParams(params) : params,
  }
}

/** A malformed text is reported once, and not again for each default that follows from it. */
const textOr = (value: JsonValue | undefined, other: string): string =>
  typeof value === 'string' && value !== '' ? value : other

const completePorts = (ports: JsonValue, defaultsOf: (port: JsonObject) => JsonObject): JsonValue =>
  Array.isArray(ports)
    ? ports.map((port: JsonValue, index) =>
        isMapping(port) ? { index, ...defaultsOf(port), ...port } : port,
      )
    : ports

function completeParams(params: JsonObject): JsonObject {
  const { properties = {} } = params
  const completeSpec = ([name, spec]: [string, JsonValue]): [string, JsonValue] => {
    if (!isMapping(spec)) return [name, spec]
    const title = textOr(spec['title'], titleOf(name))
    return [name, { title, 'x-cn-title': title, description: title, ...spec }]
  }
  return {
    type: 'object',
    additionalProperties: false,
    ...params,
    properties: isMapping(properties)
      ? Object.fromEntries(Object.entries(properties).map(completeSpec))
      : properties,
  }
}
