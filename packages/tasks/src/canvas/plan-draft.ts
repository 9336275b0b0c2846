export { type CurrentTask, type PlanContext, PlanDraft } from '@celeriac/celery'
