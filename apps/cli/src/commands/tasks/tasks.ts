import type { AddCommands } from '../../cli.ts'
import { callCommand } from './call.ts'
import { controlCommand } from '../workers/control.ts'
import { eventsCommand } from '../workers/events.ts'
import { inspectCommand } from '../workers/inspect.ts'
import { parkedCommands } from '../workers/parked.ts'
import { partitionsCommand } from '../operations/partitions.ts'
import { purgeCommand } from '../workers/purge.ts'
import { queueCommands } from '../workers/queue.ts'
import { replicateCommand } from '../operations/replicate.ts'

/** Commands that talk to workers over the broker; they load its driver. */
export const taskCommands: AddCommands = (program, cli) => {
  for (const add of [
    inspectCommand,
    controlCommand,
    eventsCommand,
    callCommand,
    purgeCommand,
    queueCommands,
    replicateCommand,
    parkedCommands,
    partitionsCommand,
  ])
    add(program, cli)
}
