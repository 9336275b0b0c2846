export type { SignatureDict, SignatureOptions, SubtaskType } from '@celeriac/celery'
