import { MemoryLimitStore } from '../../src/limits/memory-limit-store.ts'
import { RecordLimitStore } from '../../src/limits/stores/record-limit-store.ts'
import { exerciseLimitStore } from './exercise-limit-store.ts'
import { exerciseLineStore } from './exercise-line-store.ts'

async function openMemory() {
  const store = new MemoryLimitStore()
  return { create: () => store, close: () => store.stop() }
}

exerciseLimitStore('memory', openMemory)
exerciseLineStore('memory', openMemory)
exerciseLineStore('one record of a custom store', async () => {
  const { create, close } = await openMemory()
  return { create: () => new RecordLimitStore(create()), close }
})
