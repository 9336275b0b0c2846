import { seeds } from './check-seed.ts'
import { describeServers } from './on-every-server.ts'

/** Together these have every option, backlogs, stops, aborts, kills and wipes. The seeds from 1001 freeze a worker or share an id. */
const usual = {
  Redis: [14, 3, 7, 1002],
  'RabbitMQ with Redis': [12, 10, 1, 1001],
  'RabbitMQ with PostgreSQL': [2, 5, 9, 1003],
}

describeServers((kind) => seeds(usual[kind]))
