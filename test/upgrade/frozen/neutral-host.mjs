// Loaded into every process of a recording, so that worker names and leases do not name the machine.
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'

os.hostname = () => 'localhost'
syncBuiltinESMExports()
