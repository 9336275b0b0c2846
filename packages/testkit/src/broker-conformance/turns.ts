import { expect, test } from 'vitest'
import type { Broker } from '@celeriac/core'
import {
  collect,
  expectDepth,
  numbered,
  takeAll,
  textOf,
  textsOf,
  toQueue,
  type BrokerTest,
  type Collector,
} from './broker-fixture.ts'

/** A consumer whose batches count as filed when the test says so. */
async function collectInTurns(
  broker: Broker,
  queue: string,
  prefetch: number,
): Promise<Collector & { file(): void }> {
  let file = (): void => {}
  const whenFiled = (): Promise<void> => new Promise((resolve) => (file = resolve))
  return { ...(await collect(broker, queue, { prefetch, whenFiled })), file: () => file() }
}

/** Covers `giveBack` and `whenFiled`, for brokers with `canKeepOrder`. */
export function exerciseTurns(use: () => BrokerTest): void {
  async function fill(count: number): Promise<{ broker: Broker; queue: string }> {
    const broker = await use().connect()
    const queue = use().topology.executorQueue('local')
    await broker.publish(numbered(count).map((text) => toQueue(queue, text)))
    return { broker, queue }
  }

  test('deliveries that are given back come again in their order, neither marked nor counted', async () => {
    const { broker, queue } = await fill(5)
    expect(broker.canKeepOrder).toBe(true)
    const collector = await collect(broker, queue, { prefetch: 3 })
    const held = await collector.first(3)
    await collector.cancel()
    for (const index of [1, 0, 2]) held[index]?.giveBack?.()
    await broker.stop()
    const again = await takeAll(await use().connect(), queue, 5)
    expect(textsOf(again)).toEqual(numbered(5))
    expect(again.filter(({ redelivered, deliveryCount }) => redelivered || deliveryCount > 0)).toEqual([])
  })

  test('a stop counts only the deliveries that a consumer got', async () => {
    const { broker, queue } = await fill(600)
    let stopped: Promise<void> | undefined
    const { deliveries } = await collect(broker, queue, {
      prefetch: 0,
      onDelivery: () => void (stopped ??= broker.stop()),
    })
    await expect.poll(() => broker.state).toBe('closed')
    await stopped
    const again = await takeAll(await use().connect(), queue, 600)
    expect(textsOf(again)).toEqual(numbered(600))
    expect(textsOf(again.filter(({ redelivered }) => redelivered))).toEqual(textsOf(deliveries))
  })

  test('no other connection takes a turn until the batch is filed, but consumers without turns go on', async () => {
    const { broker, queue } = await fill(6)
    const first = await collectInTurns(broker, queue, 2)
    await first.first(2)
    const second = await collectInTurns(await use().connect(), queue, 2)
    const plain = await collect(await use().connect(), queue, { prefetch: 1 })
    expect(textsOf(await plain.first(1))).toEqual(['m2'])
    await expectDepth(broker, queue, 3)
    expect(second.deliveries).toEqual([])
    first.file()
    expect(textsOf(await second.first(2))).toEqual(['m3', 'm4'])
  })

  test.each(['stops', 'is cancelled'])('the turn of a holder that %s passes after its batch', async (how) => {
    const { broker, queue } = await fill(6)
    const first = await collectInTurns(broker, queue, 3)
    const held = await first.first(3)
    const second = await collectInTurns(await use().connect(), queue, 6)
    held[0]?.giveBack?.()
    await first.cancel()
    held[1]?.requeue()
    await broker.depths([queue])
    if (how === 'stops') await broker.stop()
    else {
      held[2]?.giveBack?.()
      first.file()
    }
    const again = await second.first(6)
    expect(textsOf(again)).toEqual(numbered(6))
    expect(textsOf(again.filter(({ redelivered }) => redelivered))).toEqual(
      how === 'stops' ? ['m1', 'm2'] : ['m1'],
    )
  })

  test('three connections file a queue in its order, and each gets its share', async () => {
    const { broker, queue } = await fill(0)
    const filed: string[] = []
    const collectors: Collector[] = []
    for (const hops of [1, 2, 7]) {
      const batch: Collector['deliveries'] = []
      const whenFiled = async (): Promise<void> => {
        for (let hop = 0; hop < hops; hop++) await broker.depths([queue])
        filed.push(...batch.map(textOf))
        for (const delivery of batch.splice(0)) delivery.ack()
      }
      const onDelivery = (delivery: (typeof batch)[number]): void => void batch.push(delivery)
      collectors.push(await collect(await use().connect(), queue, { prefetch: 2, onDelivery, whenFiled }))
    }
    await broker.publish(numbered(600).map((text) => toQueue(queue, text)))
    await expect.poll(() => filed.length, { timeout: 60_000 }).toBe(600)
    expect(filed).toEqual(numbered(600))
    for (const { deliveries } of collectors) expect(deliveries.length).toBeGreaterThan(60)
  })
}
