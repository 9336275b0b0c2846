import { z } from 'zod'
import { instantSchema, textSchema } from './common.ts'
import { named } from './schema-registry.ts'

const target = {
  kind: z.enum(['worker', 'host', 'label']),
  name: textSchema(511).describe('The exact name of the worker or host, or a label as `key=value`.'),
}

export const resumeWorkersBodySchema = named('ResumeWorkersBody', z.strictObject(target))

export const pauseWorkersBodySchema = named(
  'PauseWorkersBody',
  z.strictObject({ ...target, reason: textSchema(500).optional().describe('Every viewer can read it.') }),
)

export const workerPauseListSchema = named(
  'WorkerPauseList',
  z.object({
    items: z.array(
      z.object({ ...target, reason: z.string().nullable(), paused_by: z.string(), paused_at: instantSchema }),
    ),
  }),
)
export type WorkerPauseListView = z.output<typeof workerPauseListSchema>

export const workerPauseChangeSchema = named(
  'WorkerPauseChange',
  z.object({
    ...target,
    reason: z.string().optional(),
    paused: z
      .int()
      .describe('Matching workers that are paused now. After a resume, another pause holds them.'),
    resumed: z.int().describe('Matching workers that take work again.'),
    unanswered: z
      .array(z.string())
      .describe(
        'Up to 100 matching workers that did not answer. Python workers and those up to 0.4.0 ignore pauses.',
      ),
  }),
)
export type WorkerPauseChangeView = z.output<typeof workerPauseChangeSchema>
