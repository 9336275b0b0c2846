/** What scikit-learn itself says of the credit data: the platform's evaluations have to agree with it. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { OperatorView } from './api-client.ts'
import { root } from './processes.ts'

const venv = join(root, '.venv', 'bin', 'python')
export const python = process.env['CELERIAC_PYTHON'] ?? (existsSync(venv) ? venv : 'python3')

export const features =
  'LIMIT_BAL,SEX,EDUCATION,MARRIAGE,AGE,PAY_0,PAY_2,PAY_3,PAY_4,PAY_5,PAY_6,BILL_AMT1,BILL_AMT2,BILL_AMT3,BILL_AMT4,' +
  'BILL_AMT5,BILL_AMT6,PAY_AMT1,PAY_AMT2,PAY_AMT3,PAY_AMT4,PAY_AMT5,PAY_AMT6'

export const tableOf = (operator: OperatorView, port: string): string =>
  join(fileURLToPath(operator.outputs[port]!.uri), 'table.parquet')

const run = promisify(execFile)

/**
 * What scikit-learn says of the same split, in a process of its own. Waited for without blocking: the HTTP client would not
 * see the server close its idle connections meanwhile, and send the next request into one of them.
 */
export async function scikitLearn(
  train: string,
  test: string,
  model: 'lr' | 'gbdt',
  ...options: string[]
): Promise<Record<string, number>> {
  const program = join(root, 'test', 'support', 'reference_evaluation.py')
  const { stdout } = await run(python, [program, train, test, features, 'next_month', model, ...options])
  return JSON.parse(stdout) as Record<string, number>
}
