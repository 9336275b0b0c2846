import { test } from 'vitest'
import { rollDeploy } from './rolling-deploy.ts'

test.each(['Redis', 'RabbitMQ with PostgreSQL'] as const)(
  'a rolling deploy on %s loses and repeats nothing',
  (kind) => rollDeploy(kind, 4),
)
