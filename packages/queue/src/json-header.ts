import type { z } from 'zod'

/** Gives null for a header that is absent or invalid, because any sender can set it. */
export function parseJsonHeader<Value>(schema: z.ZodType<Value>, text: unknown): Value | null {
  try {
    return typeof text === 'string' ? schema.parse(JSON.parse(text)) : null
  } catch {
    return null
  }
}
