import { isAppError, type AppError } from '@celeriac/core'

/** Whether the database is at fault rather than the call. Waiting helps then, and parking messages would lose runs. */
export const isOutage = (error: unknown): error is AppError =>
  isAppError(error) &&
  (error.retryable || error.code === 'STORE_SCHEMA_OLDER' || error.code === 'STORE_SCHEMA_NEWER')
