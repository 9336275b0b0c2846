import { expect, test } from 'vitest'
import { routes } from '../../src/api/route-table.ts'
import { defineRoute } from '../../src/http/route.ts'
import { withTeams } from '../../src/teams/with-teams.ts'

// The other tests of all routes trust the declarations. After an intended change, run vitest with -u and read the diff.
test('the role, ownership rule and audit decision of each route are the recorded ones', async () => {
  const lines = routes.map(({ operationId, access, ownership, audit, showsOwner }) =>
    [
      operationId,
      access,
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
    expect(() => withTeams(defineRoute(`${method} /things`, spec), {})).toThrow('must declare')
})
