export { CeleryParent, type CeleryCommand } from './celery-parent.ts'
export { describeCeleryTasks, type CeleryTasks } from './celery-tasks.ts'
export { watchStockWorkers } from './stock-watch.ts'
