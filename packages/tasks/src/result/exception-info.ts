export { encodeException, wordsOf, tracebackOf, toTaskError } from '@celeriac/celery'
