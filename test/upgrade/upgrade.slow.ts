import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { root } from '../support/processes.ts'
import { releases } from './releases.ts'

test.for(releases)(
  'release $version upgrades to this version',
  { timeout: 1_200_000 },
  async ({ commit }, { signal }) => {
    const program = ['--conditions=@celeriac/source', '--import', 'tsx', join(import.meta.dirname, 'main.ts')]
    // The last two releases get the full load. Older ones take the same steps with fewer runs.
    const load = releases.slice(-2).some((release) => release.commit === commit) ? [] : ['--runs', '4']
    const child = spawn(process.execPath, [...program, '--from', commit, ...load], {
      cwd: root,
      detached: true,
    })
    // After a timeout, its services must end with it.
    signal.addEventListener('abort', () => child.exitCode === null && process.kill(-child.pid!, 'SIGKILL'))
    const [[code], ...output] = await Promise.all([
      once(child, 'exit'),
      text(child.stdout),
      text(child.stderr),
    ])
    expect(code, output.join('\n')).toBe(0)
  },
)
