import type { JsonValue, Parameter } from '@celeriac/core'
import { expect, test } from 'vitest'
import { findRounding } from '../src/parameters/parameter-value.ts'

const id = '3544790567247868102'

test.each<[Parameter['type'], JsonValue]>([
  ['integer', -Number(id)],
  ['number', Number(id)],
  ['list', [1, Number(id)]],
])('a value of the type %s that may have lost digits is refused: %j', (type, given) =>
  expect(findRounding({ type }, given)).toMatch(/too large.*in quotes/),
)

test.each<[Parameter['type'], JsonValue]>([
  ['string', id],
  ['integer', id],
  ['list', `[1, ${id}]`],
  ['list', `["${id}"]`],
  ['list', [id]],
  ['integer', Number.MAX_SAFE_INTEGER],
  ['number', '1e18'],
  ['number', 1e18],
  ['number', '2500000000000000000'],
  ['number', 1e30],
  ['number', '0.12345678901234567890'],
])('a value of the type %s that is a text, a safe integer or a float passes: %j', (type, given) =>
  expect(findRounding({ type }, given)).toBeNull(),
)
