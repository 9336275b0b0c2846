import { fileUrlOf } from '@celeriac/artifacts'
import { expect, test } from 'vitest'
import { pythonCommand } from '../src/python-command.ts'

const given = { python: 'python3', algorithmsDir: null }

test('with a data directory the processes are started where its secrets are hidden', async () => {
  const { args, env } = await pythonCommand({ ...given, dataDir: '/srv/celeriac', artifactUrl: null })
  expect(args).toEqual(['-P', '-m', 'celeriac.confined'])
  expect(env['CELERIAC_CONFINED_DATA_DIR']).toBe('/srv/celeriac')
})

test('without one, or with artifacts in it under another name, they are started as they are', async () => {
  const artifactUrl = fileUrlOf('/srv/celeriac/tables')
  for (const config of [given, { ...given, dataDir: '/srv/celeriac', artifactUrl }]) {
    const { args, env } = await pythonCommand(config)
    expect(args).toBeUndefined()
    expect(env).not.toHaveProperty('CELERIAC_CONFINED_DATA_DIR')
  }
})
