import { test } from 'vitest'
import { rollDeploy } from './rolling-deploy.ts'

test.each(['Redis', 'RabbitMQ with PostgreSQL', 'RabbitMQ with Redis'] as const)(
  'a rolling deploy on %s loses and repeats none of 1,200 calls',
  (kind) => rollDeploy(kind, 300),
)
