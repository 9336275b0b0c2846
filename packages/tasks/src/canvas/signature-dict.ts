export { type SignatureDict, type SubtaskType, type SignatureOptions } from '@celeriac/celery'
