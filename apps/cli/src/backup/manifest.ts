import { z } from 'zod'

/** The file `backup.json`. It is written last, so a backup that has it is complete. */
export const backupSchema = z.object({
  format: z.literal(1),
  version: z.string().describe('Version of Celeriac that made the backup.'),
  created_at: z.string().describe('When the dump of the database began.'),
  database: z.enum(['postgresql', 'embedded']),
  artifact_url: z.string().describe('Root of the artifacts; they can be restored only there.'),
  files: z.number().int().describe('Number of files, with those of the database.'),
  bytes: z.number().int(),
})

export type Backup = z.infer<typeof backupSchema>
