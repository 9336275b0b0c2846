import type { Delivery } from '@celeriac/core'
import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { HeldAcks } from '../../src/batch/held-acks.ts'

function setup() {
  const clock = new FakeClock()
  const acks = new HeldAcks(clock)
  const acked: number[] = []
  const add = (tag: number) => acks.add({ ack: () => void acked.push(tag) } as Delivery)
  return { clock, acks, acked, add }
}

test('acks are sent together, 50 ms after the first of them', () => {
  const { clock, acked, add } = setup()
  add(1)
  clock.advance(49)
  add(2)
  expect(acked).toEqual([])
  clock.advance(1)
  add(3)
  expect(acked).toEqual([1, 2])
  clock.advance(50)
  expect(acked).toEqual([1, 2, 3])
})

test('many acks are sent without waiting, and a flush sends the rest once', () => {
  const { clock, acks, acked, add } = setup()
  for (let tag = 0; tag < 40; tag++) add(tag)
  expect(acked).toHaveLength(32)
  acks.flush()
  expect(acked).toHaveLength(40)
  clock.advance(50)
  expect(acked).toHaveLength(40)
})
