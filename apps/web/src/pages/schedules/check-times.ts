/** Brings Zod and the cron parser with it, so load it on demand. */
import { scheduleSpecSchema } from '@celeriac/dag'

export const findTimesFault = (when: unknown): string | null =>
  scheduleSpecSchema.safeParse(when).error?.issues[0]?.message ?? null
