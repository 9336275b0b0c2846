import { systemClock } from '@celeriac/runtime'
import { MemoryJournalStore } from '../../src/journal/memory-journal-store.ts'
import { exerciseJournalStore } from './exercise-journal-store.ts'

exerciseJournalStore('memory', () => ({ create: () => new MemoryJournalStore(systemClock), close() {} }))
