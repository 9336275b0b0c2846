import { z } from 'zod'

export const platformNameSchema = z.string().regex(/^[a-z][a-z0-9_-]{0,31}$/, {
  error: 'must be up to 32 lower-case letters, digits, dashes or underscores, the first a letter',
})
