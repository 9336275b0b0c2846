import { partitionOf } from '@celeriac/core'
import { silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { SetAside } from '../../src/runs/set-aside.ts'

test('a run that is set aside is tried every minute, and mended when it does not come back', () => {
  const clock = new FakeClock()
  const aside = new SetAside({ clock, logger: silentLogger() })
  aside.add('r', new Error('corrupt'))
  expect(aside.has('r')).toBe(true)
  expect(aside.concerns(partitionOf('r'))).toBe(true)
  expect(aside.takeDue()).toEqual([])
  clock.advance(60_000)
  expect(aside.takeDue()).toEqual(['r'])
  expect([aside.has('r'), aside.isTried('r'), aside.size]).toEqual([false, true, 0])
  expect(aside.takeDue()).toEqual([])
  aside.add('r', 'still corrupt')
  expect([aside.has('r'), aside.size]).toEqual([true, 1])
  clock.advance(60_000)
  expect(aside.takeDue()).toEqual(['r'])
  clock.advance(60_000)
  expect(aside.takeDue()).toEqual([])
  expect(aside.concerns(partitionOf('r'))).toBe(false)
})

test('a run whose rows change whenever they are stored is not loaded again for ever', () => {
  const clock = new FakeClock()
  const aside = new SetAside({ clock, logger: silentLogger() })
  for (let time = 0; time < 5; time++) aside.conflicted(['r', 'other'].slice(0, time === 0 ? 2 : 1))
  expect(() => aside.conflicted(['r'])).toThrow(expect.objectContaining({ details: { run_id: 'r' } }))
  expect(() => aside.conflicted(['other'])).not.toThrow()
  clock.advance(60_000)
  expect(() => aside.conflicted(['r'])).not.toThrow()
})

test('what is set aside goes with its partition', () => {
  const aside = new SetAside({ clock: new FakeClock(), logger: silentLogger() })
  aside.add('r', new Error('corrupt'))
  aside.forget((partitionOf('r') + 1) % 8)
  expect(aside.has('r')).toBe(true)
  aside.forget(partitionOf('r'))
  expect(aside.has('r')).toBe(false)
})

test('a run that is set aside is logged once as an error, with its id and the cause', () => {
  const errors = []
  const logger = { error: (...record) => errors.push(record), debug() {} }
  const aside = new SetAside({ clock: new FakeClock(), logger })
  const err = new Error('corrupt')
  aside.add('r', err)
  aside.add('r', err)
  expect(errors).toEqual([[{ run_id: 'r', err }, expect.stringContaining('run set aside')]])
})
