/** Finds differences between the upload and reading by path that nobody thought of for the corpus. */
import { expect, test } from 'vitest'
import { drawFile, seededRandom } from '../../packages/tabular/test/csv/random-csv.ts'
import { expectSameResults, readInEveryWay, type Sample } from './ways.ts'

const [firstSeed = 1, count = 40] = process.env['READING_SEEDS']?.split(',').map(Number) ?? []

function drawSample(seed: number): Sample {
  const random = seededRandom(Math.imul(seed, 2_654_435_761))
  const { bytes, options } = drawFile(random, 25)
  const { firstRow: _, types, null_tokens: tokens, delimiter, ...others } = options
  const type = types?.[0]?.replace('c0:', '') ?? 'string'
  return {
    bytes: bytes.subarray(0, 4_000),
    options: {
      ...others,
      ...(random.oneIn(2) && { delimiter }),
      ...(random.oneIn(9) && { escape: 'backslash' }),
      // Only an upload adds the empty cell to the tokens, and keeps tokens in a column that is declared as text.
      ...(tokens && { null_tokens: ['', ...tokens] }),
      ...(type !== 'string' && { types: { c0: type } }),
    },
  }
}

test('random files give the same table and doubts in every way of reading, or are refused in all', async () => {
  const samples = Array.from({ length: count }, (_, at) => drawSample(firstSeed + at))
  const results = await readInEveryWay(samples)
  expect(results.filter(({ upload }) => upload.table !== undefined).length).toBeGreaterThan(count / 2)
  const differences = results.flatMap((ways, at) => {
    // A file with several faults may be refused for different ones.
    if ([ways.upload, ...Object.values(ways.worker)].every(({ table }) => table === undefined)) return []
    try {
      expectSameResults(ways)
      return []
    } catch (error) {
      const { bytes, options } = samples[at]!
      const { message, actual, expected } = error as Record<string, unknown>
      return JSON.stringify({ seed: firstSeed + at, message, options, text: String(bytes), actual, expected })
    }
  })
  expect(differences).toEqual([])
})
