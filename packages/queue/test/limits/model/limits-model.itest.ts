import { seeds } from './check-seed.ts'
import { describeServers } from './on-every-server.ts'

describeServers(() => seeds(1, 6))
