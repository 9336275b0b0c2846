import { readFileSync } from 'node:fs'
import * as contracts from '@celeriac/contracts'
import * as executors from '@celeriac/executors'
import * as tasks from '@celeriac/tasks'
import { expect, test } from 'vitest'

const released = JSON.parse(readFileSync(new URL('d37ee63.json', import.meta.url), 'utf8')) as Record<
  string,
  string[]
>

test.each(Object.entries({ tasks, contracts, executors }))(
  '%s exports every value of the release',
  (name, entry) => {
    expect(released[name]!.filter((value) => !(value in entry))).toEqual([])
  },
)
