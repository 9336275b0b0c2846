import type { Topology } from '@celeriac/broker'
import { encodeEngineMessage, type EngineMessage } from '@celeriac/contracts'
import { partitionOf, type OutgoingMessage } from '@celeriac/core'

export type RunEvent = Extract<EngineMessage, { run_id: string }>

/** Addresses an event to the partition of its run. It names the partition where the id of the run does not tell it. */
export function runMessage(event: RunEvent, partition: number, topology: Topology): OutgoingMessage {
  const named = partition === partitionOf(event.run_id) ? event : { partition, ...event }
  return encodeEngineMessage(named, topology.eventQueue(partition))
}

export const partitionOfEvent = ({ partition, run_id }: RunEvent): number => partition ?? partitionOf(run_id)
