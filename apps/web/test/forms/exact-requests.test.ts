import type { ScheduleView } from '@celeriac/contracts/http'
import { parseExact, stringifyDecoded } from '@celeriac/core'
import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { paramValues } from '../../src/training/params.ts'
import { bodyOf, formOf } from '../../src/pages/schedules/schedule-form.ts'
import { spellDefault } from '../../src/run/start/run-values.ts'

function saveAgain(target: string): string {
  const { value, form } = parseExact(target)
  const schedule = {
    when: { every: '1h' },
    target: { ...(value as object), form },
  } as unknown as ScheduleView
  return stringifyDecoded(bodyOf(formOf(schedule, 'UTC'), undefined).target)
}

test('saving a schedule again keeps its values', () => {
  const call = '"task":"t","args":[3.0,9007199254740993],"kwargs":{"by":{"9":1,"2":1.0}}'
  expect(saveAgain(`{${call}}`)).toBe(`{${call},"queue":null,"expires_s":null}`)
  expect(saveAgain('{"dag":"d","parameters":{"rate":3.0,"count":3}}')).toContain('{"rate":"3.0","count":3}')
})

test('the run form shows a default as it is written', () => {
  const list = { name: 'a', type: 'list', required: false } as const
  expect(spellDefault({ ...list, default: [1, 2], default_form: { '.1': 'float' } })).toBe('[1,2.0]')
  expect(spellDefault(list)).toBeUndefined()
})

test.each(['1', '1.0'])('the training form sends %s as it is typed', (text) => {
  const { max_features: sent } = paramValues(catalog.get('random_forest')!, { max_features: text })
  expect(stringifyDecoded(sent)).toBe(text)
})
