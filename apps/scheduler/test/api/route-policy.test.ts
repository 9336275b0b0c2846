import { expect, test } from 'vitest'
import { routes } from '../../src/api/route-table.ts'
import { defineRoute } from '../../src/http/route.ts'
import { withTeams } from '../../src/teams/with-teams.ts'

// The other tests of all routes trust the declarations. After an intended change, run vitest with -u and read the diff.
test('the role, read rule, ownership rule and audit decision of each route are the recorded ones', async () => {
  const lines = routes.map(({ operationId, access, reads, predictionTokens, ownership, audit, showsOwner }) =>
    [
      operationId,
      access,
      reads && `reads=${reads}`,
      typeof predictionTokens === 'function' && 'predicts',
      ownership && `ownership=${ownership}`,
      audit && `audit=${typeof audit === 'object' ? audit.action : audit}`,
      showsOwner && 'showsOwner',
    ]
      .filter(Boolean)
      .join(' '),
  )
  await expect(`${lines.toSorted().join('\n')}\n`).toMatchFileSnapshot('route-policy.txt')
})

test.each(['POST', 'PUT', 'PATCH', 'DELETE'])('a %s route needs both ownership and audit', (method) => {
  for (const spec of [
    { ownership: 'unowned' },
    { audit: 'no_change' },
    { ownership: 'dga', audit: 'no_change' },
  ])
    expect(() => withTeams(defineRoute(`${method} /things`, { reads: 'shared', ...spec }), {})).toThrow(
      'must declare',
    )
})

test.each([
  ['GET', {}],
  ['GET', { reads: 'rnu' }],
  ['POST', { ownership: 'unowned', audit: 'no_change' }],
  ['POST', { ownership: 'in_handler', audit: 'no_change' }],
])('a %s route with %j needs a rule for what it reads', (method, spec) => {
  expect(() => withTeams(defineRoute(`${method} /things`, { access: 'viewer', ...spec }), {})).toThrow(
    'what it reads',
  )
})
