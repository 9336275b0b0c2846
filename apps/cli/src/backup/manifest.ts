import { z } from 'zod'

/** The file `backup.json`. It is written last, so a backup that has it is complete. */
export const backupSchema = z.object({
  format: z.literal(1),
  version: z.string().describe('Version of Celeriac that made the backup.'),
  created_at: z.string().describe('When the database dump began.'),
  database: z.enum(['postgresql', 'embedded']),
  artifact_url: z.string().describe('Artifact root. Artifacts can only be restored to this location.'),
  files: z.number().int().describe('Number of files, including the database files.'),
  bytes: z.number().int(),
})

export type Backup = z.infer<typeof backupSchema>
