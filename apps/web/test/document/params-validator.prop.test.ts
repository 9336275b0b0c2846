import { type AlgorithmManifest, createParamsValidator, paramsValidatorOf } from '@celeriac/dag'
import type { JsonObject, JsonValue } from '@celeriac/core'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { loadSchemas } from './compiled-schemas.ts'

const labels = { title: 'T', description: 'Ends a script: </script> `${x}` */ \u2028' }

/** A user's manifest, with keywords that no built-in one has. */
const custom = {
  ...catalog.get('algo_local_read_file'),
  algo_name: 'algo_local_custom',
  params: {
    type: 'object',
    additionalProperties: false,
    $defs: { tree: { type: 'object', additionalProperties: { $ref: '#/$defs/tree' } } },
    dependentRequired: { step: ['mail'] },
    properties: {
      step: { ...labels, type: 'number', multipleOf: 0.1, not: { const: 7 } },
      mail: { ...labels, type: 'string', format: 'email', maxLength: 2, pattern: '^\\p{L}' },
      pair: { ...labels, type: 'array', prefixItems: [{ type: 'string' }], uniqueItems: true, maxItems: 1 },
      tree: { ...labels, type: 'object', $ref: '#/$defs/tree' },
      shape: { ...labels, type: 'object', enum: [{ a: 1 }], propertyNames: { minLength: 1 } },
    },
  },
} as AlgorithmManifest
const manifests = [...catalog.all(), custom]
const schemas = await loadSchemas(manifests)

/** Values that the schema speaks of, and those that it does not expect. */
const valueFor = (spec: unknown): fc.Arbitrary<JsonValue> => {
  const { enum: options = [], default: usual = null } = (spec ?? {}) as {
    enum?: JsonValue[]
    default?: JsonValue
  }
  return fc.oneof(
    fc.constantFrom(usual, ...options),
    fc.constantFrom<JsonValue>(null, true, -1, 0, 0.5, 1, 7, 1e6, '', 'AGE', '3', 'l1', 'constant'),
    fc.constantFrom<JsonValue>([], ['AGE'], ['AGE', 'AGE'], [1, ''], {}, { a: 1 }, { a: 'b', '#/~': -1 }),
    fc.constantFrom<JsonValue>('😀😀', { a: 2 }, [[], {}], [{ a: [1] }, { a: [1] }]),
  )
}

const anyManifest = fc.oneof({ arbitrary: fc.constantFrom(...catalog.all()), weight: 5 }, fc.constant(custom))
const cases = anyManifest.chain((manifest) => {
  const specs = Object.entries(manifest.params.properties)
  const given = Object.fromEntries(
    [...specs, ['unknwon', {}] as const].map(([param, spec]) => [param, valueFor(spec)]),
  )
  return fc.record({ manifest: fc.constant(manifest), params: fc.record(given, { requiredKeys: [] }) })
})

test('parameters are judged as by the server, in the same words', () => {
  fc.assert(
    fc.property(cases, ({ manifest, params: given }) => {
      const params = given as JsonObject
      const schema = schemas.get(manifest.algo_name)
      if (schema === undefined) throw new Error(manifest.algo_name)
      const [own, servers] = [createParamsValidator(manifest, schema), paramsValidatorOf(manifest)]
      expect(own.defaults).toEqual(servers.defaults)
      expect(own.apply(params)).toEqual(servers.apply(params))
    }),
    { numRuns: 1_200 },
  )
})
