import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { findTests } from './scripts/test/selection.mjs'

// Unit tests never touch a service. Integration, end-to-end and chaos tests get their services' URLs from
// scripts/test.mjs through the environment.
const conditions = ['@celeriac/source']
// V8 is tuned for programs that run for hours. In a test, optimizing and collecting early cost more than they save:
// these flags cut the CPU time of a test file with PGlite by a third. Only vitest's workers get them, and no service does.
const shortRunFlags = [
  '--liftoff-only',
  '--initial-old-space-size=512',
  '--min-semi-space-size=16',
  '--no-memory-reducer',
  ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=1000000'] : []),
]
const shared = {
  clearMocks: true,
  runner: join(import.meta.dirname, 'scripts/test/vitest-runner.mjs'),
  // Each step of the suite would otherwise compile the same sources again.
  experimental: { fsModuleCache: true },
  // Files that run in one process share what they import, which is half of the processor time otherwise. No module of ours
  // has a state that one test could leave to another (style: no work at top level), and none is mocked.
  isolate: false,
  execArgv: shortRunFlags,
  // What a test waits for comes when the machine gets to it; the times only end the wait for what never comes.
  expect: { poll: { timeout: 120_000 } },
  testTimeout: 300_000,
  hookTimeout: 300_000,
  sequence: { groupOrder: 0 },
  // The example of an own executor runs operators behind `nice -n 19`: beside other tests they would get next to nothing.
  env: {
    COMMAND_EXECUTOR_PREFIX: 'nice -n 1',
    // A test that opens an s3:// URL by mistake must not ask the machine's metadata service for credentials.
    AWS_EC2_METADATA_DISABLED: 'true',
    // Where the command line keeps contexts and logins: not those of whoever runs the tests.
    XDG_CONFIG_HOME: join(import.meta.dirname, '.cache/no-user'),
  },
  setupFiles: ['property-seed.ts', 'file-mask.ts'].map((name) =>
    join(import.meta.dirname, 'test/support', name),
  ),
}
// Files have names, databases and virtual hosts of their own, so four run side by side: most of their time is waiting.
// Projects with the same order and number of workers are one queue: none waits for the last file of another.
const sideBySide = {
  maxWorkers: 4,
}
// A poll of a whole platform costs about 25 ms of processor time, and vitest would ask every 50 ms.
const ofPlatform = { expect: { poll: { ...shared.expect.poll, interval: 250 } } }
// These start servers of their own, and mostly wait for heartbeats and restarts.
const long = { maxWorkers: 3, testTimeout: 600_000, hookTimeout: 600_000 }

const tests = findTests(import.meta.dirname)
const project = (name: string, order: number, options: object = {}) => ({
  extends: true as const,
  test: {
    ...shared,
    ...options,
    name,
    include: tests.filter(({ part }) => part === name).map(({ path }) => path),
    sequence: { groupOrder: order },
  },
})

/** The short integration tests run last, so that no worker is left alone with a long file at the end. */
class SmallFilesLast extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isSmall = ({ project: { name } }: TestSpecification): number => Number(name === 'integration')
    const orderOf = ({ project: { config } }: TestSpecification): number => config.sequence.groupOrder
    const sorted = await super.sort(files)
    // A project's files stay together, because a worker restarts when the project changes.
    return sorted.toSorted(
      (a, b) =>
        orderOf(a) - orderOf(b) || isSmall(a) - isSmall(b) || a.project.name.localeCompare(b.project.name),
    )
  }
}

export default defineConfig({
  resolve: { conditions },
  ssr: { resolve: { conditions } },
  test: {
    sequence: { sequencer: SmallFilesLast },
    projects: [
      project('unit', 0, { maxWorkers: 2 }),
      project('smoke', 3, { ...ofPlatform, maxWorkers: 1 }),
      project('integration', 1, sideBySide),
      project('e2e', 1, { ...sideBySide, ...ofPlatform }),
      project('interop', 1, sideBySide),
      project('chaos', 2, long),
      project('journey', 2, { ...long, ...ofPlatform }),
      // These measure memory, which larger heaps would distort.
      project('slow', 2, { ...long, ...ofPlatform, execArgv: ['--liftoff-only'] }),
      // A cluster takes every core at times, which tests that depend on heartbeats would not bear beside them.
      project('compute', 3, { ...long, ...ofPlatform, maxWorkers: 1 }),
    ],
  },
})
