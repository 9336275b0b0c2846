import { test } from 'vitest'
import { checkLocks, everyMachine } from './resolve-locks.ts'

test.each(everyMachine)('the locks are complete and have wheels for Python $version on $platform', checkLocks)
