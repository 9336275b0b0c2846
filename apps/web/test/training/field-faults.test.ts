import { expect, it } from 'vitest'
import { ApiError } from '../../src/api/client.ts'
import { fieldFaults } from '../../src/training/field-faults.ts'

const problem = (path: string, message: string, severity: 'error' | 'warning' = 'error') =>
  ({ code: 'x', severity, message, line: null, column: null, path, suggestion: null }) as const

it('puts problems at their fields, and keeps the error for what is left', () => {
  const error = new ApiError(422, {
    problems: [problem('body.deploy.name', 'too short'), problem('features.0', 'no such column')],
  })
  const all = fieldFaults(error, ['deploy.name', 'features'])
  expect([all.at('deploy.name'), all.at('features'), all.at('target'), all.rest]).toEqual([
    'too short',
    'no such column',
    null,
    null,
  ])
  expect(fieldFaults(error, ['features']).rest).toBe(error)
})

it('keeps errors that name no field', () => {
  const error = new ApiError(503, { detail: 'later' })
  expect(fieldFaults(error, ['name']).rest).toBe(error)
})
