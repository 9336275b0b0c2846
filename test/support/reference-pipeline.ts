import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { OperatorView } from './api-client.ts'
import { python, tableOf } from './credit-evaluation.ts'
import { root } from './processes.ts'

interface Reference {
  readonly auc: number
  readonly log_loss: number
  /** The rows held out, and their probabilities. */
  readonly rows: readonly object[]
  readonly scores: readonly number[]
}

/** What scikit-learn's own pipeline makes of the two parts of the Titanic's passengers. */
export async function referencePipeline(split: OperatorView): Promise<Reference> {
  const program = join(root, 'test', 'support', 'reference_pipeline.py')
  const { stdout } = await promisify(execFile)(python, [program, tableOf(split, '0'), tableOf(split, '1')])
  return JSON.parse(stdout) as Reference
}
