export { planApply, planNode, applyNode } from '@celeriac/celery'
