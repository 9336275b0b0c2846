import { MemoryLimitStore } from '../../src/limits/memory-limit-store.ts'
import { exerciseLimitStore } from './exercise-limit-store.ts'

exerciseLimitStore('memory', async () => {
  const store = new MemoryLimitStore()
  return { create: () => store, close: () => store.stop() }
})
