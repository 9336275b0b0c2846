import { expect, test } from 'vitest'
import { needsUserinfo, readProfile } from '../../src/accounts/sso/claims.ts'

const groups = { admin: ['/ops'], editor: ['science'], viewer: [] }
const rules = { usernameClaim: 'preferred_username', groupsClaim: 'groups', groups }

test.each([
  ['groups', { groups: ['science', '/ops'] }, 'admin'],
  ['groups', { groups: 'science' }, 'editor'],
  ['groups', { groups: ['Science', 'ops', '*', 7] }, null],
  ['https://example.org/groups', { 'https://example.org/groups': ['science'] }, 'editor'],
  ['resource_access.my.app.roles', { resource_access: { my: {}, 'my.app': { roles: ['/ops'] } } }, 'admin'],
  ['roles', { roles: ['science'], _claim_names: { groups: 'src1' } }, 'editor'],
])('the claim %s in %j gives the role %s', (groupsClaim, claims, role) => {
  expect(readProfile(claims, { ...rules, groupsClaim }).role).toBe(role)
})

test('a missing claim is named, unless everyone has a role', () => {
  expect(readProfile({}, rules)).toMatchObject({ refusal: expect.stringContaining('no "groups" claim') })
  expect(readProfile({}, { ...rules, groups: { ...groups, viewer: ['*'] } }).role).toBe('viewer')
})

test.each([{ _claim_names: { groups: 'src1' } }, { hasgroups: true }])(
  "Entra ID's group overage is explained: %j",
  (claims) => {
    expect(needsUserinfo(claims, rules)).toBe(false)
    expect(readProfile(claims, rules)).toMatchObject({ refusal: expect.stringContaining('group overage') })
  },
)

test.each([
  [{ preferred_username: 'Zoë O’Neil' }, 'Zoe-O-Neil'],
  [{ preferred_username: '张三', email: 'zhang@example.org' }, 'zhang@example.org'],
  [{ sub: 'auth0|123' }, 'auth0-123'],
  [{ sub: '01a1fc21-0d2f-7be0-8f6c-5f0c2d9a7e41' }, 'user'],
  [{ preferred_username: 'a'.repeat(200) }, 'a'.repeat(56)],
])('%j becomes a valid name', (claims, username) => {
  expect(readProfile(claims, rules).username).toBe(username)
})
