export { sequenceCalls, accumulate, planBuiltIn, type UnlockState, unlockState } from '@celeriac/celery'
