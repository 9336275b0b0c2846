import { test } from 'vitest'
import { checkLocks, someMachines } from './resolve-locks.ts'

test.each(someMachines)('the locks are complete and have wheels for Python $version on $platform', checkLocks)
