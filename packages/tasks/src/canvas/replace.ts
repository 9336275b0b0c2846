export { replaceTask, addToChord, freezeSignature } from '@celeriac/celery'
