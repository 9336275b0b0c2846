import { isObjectStore, JobFolder, type RetryRequest } from '@celeriac/artifacts'
import { taskProgressSchema } from '@celeriac/contracts'
import { AppError, type OperatorAttempt, type TaskProgress } from '@celeriac/core'
import { errorSchema } from '@celeriac/python-pool'
import { z } from 'zod'
import { failedInPython } from '../local/outcome.ts'
import { JobFailure } from './job-failure.ts'
import type { JobPlatform } from './platforms.ts'

const recordSchema = z.object({
  attempt_id: z.string(),
  platform: z.string(),
  work_key: z.string().nullable(),
  is_staged: z.boolean().default(false),
})
const outcomeSchema = z.union([z.object({ error: errorSchema }), z.object({ result: z.unknown() })])
const commitSchema = z.object({ attempt_id: z.string().optional() })
const pulseSchema = z.object({ progress: taskProgressSchema.optional().catch(undefined) })

export type JobOutcome = z.output<typeof outcomeSchema>

/** What is stored about a job before its platform hears of it. */
export interface JobRecord {
  readonly folder: JobFolder
  /** The attempt by which the platform knows the job. */
  readonly attemptId: string
  readonly platform: string
  /** Whether the job may run other attempts of the stage too. Output and end of the attempt are then in its folder. */
  readonly isStaged: boolean
}

/** The record of this attempt, or of an earlier one that it replaces and whose job nobody has stopped. */
export async function findRecord(attempt: OperatorAttempt, retry: RetryRequest): Promise<JobRecord | null> {
  if (!attempt.outputPrefix.startsWith('file:') && !isObjectStore(attempt.outputPrefix))
    throw new AppError(
      'CONFIG_INVALID',
      'jobs need a store that workers and cluster share: set CELERIAC_ARTIFACT_URL to a file:// or s3:// URL',
    )
  for (const folder of await new JobFolder(attempt, retry).history()) {
    const stored = parse(recordSchema, await folder.read('record'), folder)
    if (stored === null) continue
    const isOwn = folder.attempt === attempt.attempt
    // An attempt that a restore forgot can have the same number.
    if (isOwn && stored.attempt_id !== attempt.attemptId) continue
    if (!isOwn && (!isSameWork(stored.work_key, attempt) || (await folder.has('stop')))) return null
    // Polls share a work key, and each must look again.
    if (!isOwn && (await hasAnsweredNotYet(folder))) return null
    return { folder, attemptId: stored.attempt_id, platform: stored.platform, isStaged: stored.is_staged }
  }
  return null
}

async function hasAnsweredNotYet(folder: JobFolder): Promise<boolean> {
  const outcome = parse(outcomeSchema, await folder.read('outcome'), folder)
  return outcome !== null && 'error' in outcome && outcome.error.code === 'TASK_NOT_YET'
}

/** A key in a record may lack the last part, the creation time of the run. */
const isSameWork = (stored: string | null, { workKey }: OperatorAttempt): boolean =>
  stored !== null && workKey !== undefined && `${workKey}.`.startsWith(`${stored}.`)

/** The attempt's usual folder, unless an attempt that a restore forgot has used it. */
async function chooseFolder(attempt: OperatorAttempt, retry: RetryRequest): Promise<JobFolder> {
  const folder = new JobFolder(attempt, retry)
  const hasCommit = (await folder.readCommit()) !== null
  const stored = parse(recordSchema, await folder.read('record'), folder)
  const isTaken = stored === null ? hasCommit : stored.attempt_id !== attempt.attemptId
  return isTaken ? folder.sibling(attempt.attemptId) : folder
}

/** Stores the record of a new job. Jobs of earlier attempts that are still at work have no use any more. */
export async function createRecord(
  attempt: OperatorAttempt,
  platform: JobPlatform,
  retry: RetryRequest,
): Promise<JobRecord> {
  const folder = await chooseFolder(attempt, retry)
  for (const earlier of await folder.history())
    if (earlier.attempt < attempt.attempt) await earlier.askToStop(`attempt ${attempt.attempt} replaces it`)
  const { attemptId, workKey = null } = attempt
  const isStaged = attempt.stage !== undefined && platform.kind !== 'ray' && platform.stages !== false
  const stored = { attempt_id: attemptId, platform: platform.name, work_key: workKey, is_staged: isStaged }
  await folder.create('record', JSON.stringify(stored))
  return { folder, attemptId, platform: platform.name, isStaged }
}

/** The latest attempt that has taken the job over. Earlier ones, whose workers were believed lost, leave it alone. */
export const holderOf = async (folder: JobFolder): Promise<number> =>
  Number((await folder.read('holder')) ?? folder.attempt)

/** A commit counts even when the job died right after it. Failures, and operators without outputs, commit nothing. */
export async function readOutcome({ folder, attemptId }: JobRecord): Promise<JobOutcome | null> {
  const commit = await folder.readCommit()
  const isOwn = (parse(commitSchema, commit, folder)?.attempt_id ?? attemptId) === attemptId
  return parse(outcomeSchema, (isOwn ? commit : null) ?? (await folder.read('outcome')), folder)
}

/** Throws the operator's failure where the outcome is one. */
export function resultOf(outcome: JobOutcome): unknown {
  if (!('error' in outcome)) return outcome.result
  const ended = failedInPython(outcome.error)
  if (ended.status === 'failed') throw new JobFailure(ended.failure, ended.retryable)
  throw new AppError('TASK_CANCELLED', outcome.error.message)
}

export const progressOf = (pulse: string | null, folder: JobFolder): TaskProgress | undefined =>
  parse(pulseSchema, pulse, folder)?.progress

export function parse<T>(schema: z.ZodType<T>, text: string | null, folder: JobFolder): T | null {
  try {
    return text === null ? null : schema.parse(JSON.parse(text))
  } catch (cause) {
    throw new AppError(
      'EXECUTOR_PROTOCOL',
      `a file of the job is damaged: remove ${folder.path} and run again`,
      { cause },
    )
  }
}
