// The stores that the task queue loads on demand. A bundled caller contains all that this file imports, so leave out PGlite.
export { createPgCallOutbox } from './call-outbox.ts'
export { createDjangoResultStore } from './django/django-result-store.ts'
export { createPgTaskJournalStore } from './task-journal-store.ts'
export { createPgTaskLimitStore } from './task-limit-store.ts'
export { createPgTaskResultStore } from './task-result-store.ts'
