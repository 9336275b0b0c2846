export { type RetryRequest as Retry, afterRetry } from '@celeriac/celery'
