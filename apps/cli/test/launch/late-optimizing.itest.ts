import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

// V8 cannot report a flag, but this tag changes with each one.
const program = `
  import { cachedDataVersionTag as tag } from 'node:v8'
  import { limitOptimizingCharges, withLateOptimizing } from '${new URL('../../src/services/late-optimizing.ts', import.meta.url).href}'
  Object.defineProperty(process.versions, 'node', { value: process.argv[1] })
  const [tags, lines] = [[tag()], []]
  await withLateOptimizing(async () => {
    tags.push(tag())
    limitOptimizingCharges()
    tags.push(tag())
  }, { debug: (line) => lines.push(line) })
  console.log(JSON.stringify({ settings: new Set(tags).size, isRestored: tag() === tags[0], lines }))`

test.each([process.versions.node, '99.0.0'])(
  'the flags are set and restored on Node.js 20, and other versions log that they are off: %s',
  async (version) => {
    const args = ['--import', 'tsx', '--input-type', 'module', '--eval', program, version]
    const { stdout, stderr } = await promisify(execFile)(process.execPath, args)
    expect(stderr).not.toMatch(/unrecognized flag|illegal value/)
    expect(JSON.parse(stdout)).toEqual(
      version.startsWith('20.')
        ? { settings: 3, isRestored: true, lines: [] }
        : { settings: 1, isRestored: true, lines: [expect.stringContaining('flags are off')] },
    )
  },
)
