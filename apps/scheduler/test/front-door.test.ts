import { loadConfig } from '@celeriac/runtime'
import { expect, test } from 'vitest'
import { schedulerConfigSchema } from '../src/config.ts'
import { resolveFrontDoor } from '../src/front-door.ts'

const flags = { amqpUrl: 'amqp://broker.example', databaseUrl: 'postgres://database.example/celeriac' }

const resolve = (settings: Record<string, string>) => {
  const env = Object.fromEntries(Object.entries(settings).map(([name, text]) => [`CELERIAC_${name}`, text]))
  return resolveFrontDoor(loadConfig(schedulerConfigSchema, { env, flags }).config)
}

const sso = {
  PUBLIC_URL: 'https://tools.example',
  OIDC_ISSUER: 'https://login.example/realms/staff',
  OIDC_CLIENT_ID: 'celeriac',
  OIDC_VIEWER_GROUPS: 'staff',
}

test.each(['https://tools.example', 'https://tools.example/ml/prod/'])(
  'links and the redirect URI have the base path once, given %s',
  (url) => {
    expect(resolve({ ...sso, PUBLIC_URL: url, BASE_PATH: '/ml/prod/' })).toMatchObject({
      basePath: '/ml/prod',
      publicUrl: 'https://tools.example/ml/prod',
      oidc: { redirectUri: 'https://tools.example/ml/prod/api/sso/callback' },
    })
  },
)

test.each([
  ['BASE_PATH', { BASE_PATH: 'celeriac' }],
  ['BASE_PATH', { BASE_PATH: '//elsewhere.example' }],
  ['BASE_PATH', { BASE_PATH: '/a/../b' }],
  ['BASE_PATH', { BASE_PATH: '/a"b' }],
  ['BASE_PATH', { BASE_PATH: '/models' }],
  ['BASE_PATH', { BASE_PATH: '/api/v1' }],
  ['PUBLIC_URL', { BASE_PATH: '/a', PUBLIC_URL: 'https://tools.example/b' }],
  ['PUBLIC_URL', { ...sso, PUBLIC_URL: '' }],
  ['OIDC_ISSUER', { ...sso, OIDC_ISSUER: '' }],
  ['OIDC_ISSUER', { ...sso, OIDC_ISSUER: 'http://login.example' }],
  ['OIDC_CLIENT_ID', { ...sso, OIDC_CLIENT_ID: '' }],
  ['OIDC_ADMIN_GROUPS', { ...sso, OIDC_VIEWER_GROUPS: '' }],
  ['REGISTRATION', { PASSWORD_LOGIN: 'false', REGISTRATION: 'open' }],
])('the fault names CELERIAC_%s: %j', (name, settings) => {
  const problems = [expect.objectContaining({ source: `CELERIAC_${name}` })]
  expect(() => resolve(settings)).toThrow(
    expect.objectContaining({ code: 'CONFIG_INVALID', details: { problems } }),
  )
})
