import { historyQueue } from '@celeriac/broker'
import { decodeHistoryBatch } from '@celeriac/contracts/messages'
import { expect } from 'vitest'
import { servedApp } from '../app/served-app.ts'

/** Declares the history queue and reads it, as the recorder does. */
export async function listenToHistory(broker, prefix = '') {
  const queue = historyQueue({ prefix })
  const heard = { records: [], counts: [], text: '' }
  await broker.declare({ queues: [queue] })
  await broker.consume({
    queue: queue.name,
    prefetch: 100,
    onDelivery: (delivery) => {
      const { records, counts, invalidRecords } = decodeHistoryBatch(delivery)
      heard.records.push(...records, ...Array.from({ length: invalidRecords }, () => 'invalid'))
      heard.counts.push(...counts)
      // Everything that reached the queue, with the stored messages decoded.
      heard.text += Buffer.from(delivery.body).toString()
      for (const { message } of records) heard.text += Buffer.from(message?.body ?? '', 'base64').toString()
      delivery.ack()
    },
  })
  const find = (id, state) => heard.records.find((each) => each.id === id && each.state === state)
  return {
    heard,
    until: async ({ id }, state) => {
      await expect.poll(() => find(id, state), { timeout: 20_000, interval: 10 }).toBeDefined()
      return find(id, state)
    },
    total: (name, outcome, field = 'count') =>
      heard.counts
        .filter((each) => each.name === name && each.outcome === outcome)
        .reduce((sum, each) => sum + each[field], 0),
  }
}

export async function recordedApp(options = {}) {
  const served = await servedApp({ waitForNewerWorker: 0, ...options })
  return { ...served, ...(await listenToHistory(served.broker)) }
}
