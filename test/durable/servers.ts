import { createTestDatabase, useTestRabbit } from '@celeriac/testkit'
import { onTestFinished } from 'vitest'

/** With this heartbeat, RabbitMQ takes a frozen worker's deliveries away before it thaws. */
export async function useRabbitBroker() {
  const rabbit = await useTestRabbit()
  onTestFinished(() => rabbit.close())
  const { prefix } = rabbit.topology
  return { broker: `${rabbit.url}?heartbeat=1`, prefix, delayQueueType: 'classic' as const }
}

export async function usePostgresUrl(): Promise<string> {
  const database = await createTestDatabase()
  onTestFinished(() => database.drop())
  return database.url
}
