import type { RetentionPolicy } from '../../src/housekeeping/retention-policy.ts'

/** Nothing is ever deleted. */
export const keepAll: RetentionPolicy = {
  runsMs: null,
  logsMs: null,
  artifactsMs: null,
  auditMs: null,
  modelVersionsMs: null,
}
