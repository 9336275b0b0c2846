/** The chains of `packages/operators/tests/random_chains.py`, with the library's probabilities for their rows. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { python } from './credit-evaluation.ts'
import { root } from './processes.ts'

interface RandomChains {
  /** The id under which the documents read `csv`. */
  readonly id: number
  readonly csv: string
  readonly chains: readonly {
    readonly name: string
    readonly document: object
    readonly rows: readonly object[]
    readonly expected: readonly number[]
  }[]
}

export async function randomChains(...seeds: readonly number[]): Promise<RandomChains> {
  const operators = join(root, 'packages', 'operators')
  const { stdout } = await promisify(execFile)(
    python,
    [join(operators, 'tests', 'random_chains.py'), ...seeds.map(String)],
    {
      env: { ...process.env, PYTHONPATH: join(operators, 'src'), OMP_NUM_THREADS: '1' },
    },
  )
  return JSON.parse(stdout) as RandomChains
}
