// All tests of Celery 5.2 are in this file, because two files would build its environment in one folder at the same time.
import { join } from 'node:path'
import { test } from 'vitest'
import { ensureSideEnvironment } from '../../scripts/side-environment.mjs'
import { projectCommand } from '../support/project-command.ts'
import { checkRecords } from './python-history.ts'

test.each(['rabbitmq', 'redis'] as const)('Celery 5.2 sends the same records on %s', (kind) =>
  checkRecords(
    kind,
    'prefork',
    ensureSideEnvironment('celery52', [join(import.meta.dirname, 'celery52-requirements.txt')]),
  ),
)

test('a client of Celery 5.2 calls our worker', async () => {
  await projectCommand('interop-celery52.mjs')
})
