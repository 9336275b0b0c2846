import { readdirSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { namesIn } from '../src/names-in.ts'
import { exponentOf, type Point } from '../src/exponent.ts'
import type { GrowthSubject } from './subject.ts'

const known = readdirSync(join(import.meta.dirname, 'subjects')).map((file) => basename(file, '.ts'))
const usage = `Measures each subject at three sizes, and prints the exponent of its cost:
0 is constant, 1 linear, 2 the square.

  --only NAMES     of ${known.join(', ')}
  --sizes A,B,C    instead of the subject's own
  --checkout PATH  takes workers and clients from another built checkout`

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: known.join(',') },
    sizes: { type: 'string' },
    checkout: { type: 'string', default: join(import.meta.dirname, '../../..') },
    help: { type: 'boolean', default: false },
  },
})
const sizes = values.sizes
  ?.split(',')
  .map(Number)
  .toSorted((a, b) => a - b)

if (values.help) console.log(usage)
else if (sizes?.some((size) => !Number.isInteger(size) || size < 1)) {
  console.error('--sizes: whole numbers above 0 are expected, as in 10,30,100')
  process.exitCode = 2
} else for (const name of namesIn(values.only, known, '--only')) await measureSubject(name)

async function measureSubject(name: string): Promise<void> {
  const { subject } = (await import(`./subjects/${name}.ts`)) as { subject: GrowthSubject }
  const bench = `growth/${name}`
  const cleanUps: (() => unknown)[] = []
  try {
    const measure = await subject.prepare({
      checkout: resolve(values.checkout),
      defer: (cleanUp) => void cleanUps.unshift(cleanUp),
    })
    const points: Point[] = []
    for (const size of sizes ?? subject.sizes) {
      const figures = await measure(size)
      points.push({ size, cost: figures.cost })
      print({ bench, size, ...figures, cost_each: figures.cost / size })
    }
    const machine = { cores: availableParallelism(), node: process.version }
    print({ bench, exponent: exponentOf(points), size_is: subject.of, cost_is: subject.cost, ...machine })
  } finally {
    for (const cleanUp of cleanUps) await cleanUp()
  }
}

function print(line: object): void {
  const rounded = (_key: string, value: unknown): unknown =>
    typeof value === 'number' && !Number.isInteger(value) ? Number(value.toPrecision(3)) : value
  console.log(JSON.stringify(line, rounded))
}
