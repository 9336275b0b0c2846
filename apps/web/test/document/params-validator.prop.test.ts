import { type ParamsValidator, paramsValidatorOf as serversValidatorOf } from '@celeriac/dag'
import type { JsonObject, JsonValue } from '@celeriac/core'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { paramsValidatorOf } from '../../src/document/params-validator.ts'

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
  )
}

const cases = fc.constantFrom(...catalog.names()).chain((name) => {
  const specs = Object.entries(catalog.get(name)?.params.properties ?? {})
  const given = Object.fromEntries(
    [...specs, ['unknwon', {}] as const].map(([param, spec]) => [param, valueFor(spec)]),
  )
  return fc.record({ name: fc.constant(name), params: fc.record(given, { requiredKeys: [] }) })
})

/** The order in which things are found does not count: problems are shown in the order of the text. */
const judged = ({ violations, params }: ReturnType<ParamsValidator['apply']>): object => ({
  params,
  violations: violations.toSorted((a, b) => (JSON.stringify(a.path) < JSON.stringify(b.path) ? -1 : 1)),
})

test('parameters are judged as by the server, in the same words', () => {
  fc.assert(
    fc.property(cases, ({ name, params: given }) => {
      const params = given as JsonObject
      const manifest = catalog.get(name)
      if (manifest === undefined) throw new Error(name)
      const [own, servers] = [paramsValidatorOf(manifest), serversValidatorOf(manifest)]
      expect(own.defaults).toEqual(servers.defaults)
      expect(judged(own.apply(params))).toEqual(judged(servers.apply(params)))
    }),
    { numRuns: 1_000 },
  )
})
