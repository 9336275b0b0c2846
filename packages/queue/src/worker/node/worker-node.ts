import type { LamportClock } from '../../control/lamport-clock.ts'
import type { RevocationLog } from '../../revocation/revocation-log.ts'
import type { Patience } from '../delivery/patience.ts'
import type { ResultPublisher } from '../delivery/result-publisher.ts'
import type { ConsumerOptions } from '../delivery/task-consumer.ts'
import type { RevokedIds } from './revoked-ids.ts'

/** What all parts of one worker share. */
export interface WorkerNode extends ConsumerOptions {
  readonly version: string
  readonly publisher: ResultPublisher
  readonly patience: Patience
  readonly revoked: RevokedIds
  readonly revocationLog: RevocationLog
  readonly logicalClock: LamportClock
}
