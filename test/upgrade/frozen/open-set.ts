import { join } from 'node:path'
import { needs } from '@celeriac/testkit'
import { findFaketime } from '../../../scripts/requirements.mjs'
import { runProgram } from '../run-program.ts'
import type { Contents } from './sets.ts'

/** Runs `open.ts` with a clock that starts just after the set was frozen, so that no login, timeout or result has expired. */
export function openSet({ version, frozenAt }: Contents, signal: AbortSignal): Promise<void> {
  needs('Linux', 'RabbitMQ', 'PostgreSQL', 'Redis', 'faketime')
  const offsetS = Math.ceil((Date.parse(frozenAt) - Date.now()) / 1_000)
  return runProgram(['frozen/open.ts', version], signal, {
    // The C library's allocator must come before that of Redis, which reads the clock while libfaketime starts.
    LD_PRELOAD: `${findFaketime()} libc.so.6`,
    FAKETIME: `${offsetS < 0 ? '' : '+'}${offsetS}`,
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    // With this workaround, Python's threads spin while they wait.
    FAKETIME_FORCE_MONOTONIC_FIX: '0',
    // Otherwise Python would take its compiled files for outdated.
    NO_FAKE_STAT: '1',
    PYTHONPATH: join(import.meta.dirname, 'python-path'),
  })
}
