import { randomInt } from 'node:crypto'
import { expect, test } from 'vitest'
import { projectCommand } from '../../support/project-command.ts'

// The simulation is bound by the processor, which it shares with two other files.
const long = { timeout: 1_800_000 }

test('two thousand new seeds violate nothing', long, async () => {
  const [seeds, from] = [2_000, randomInt(100_000_000, 999_000_000)]
  const args = ['--seeds', String(seeds), '--from', String(from), '--keep-going']
  // The range is printed first, so that a run that times out can be replayed too.
  process.stdout.write(
    `seeds ${from} to ${from + seeds - 1}; replay: npm run simulate -- ${args.join(' ')}\n`,
  )
  expect(await projectCommand('simulate.mjs', args)).toContain(': 0 violations')
})

test('each planted bug is found', long, async () => {
  expect(await projectCommand('simulate.mjs', ['--mutations'])).toMatch(/(\d+) of \1 mutations found/)
})
