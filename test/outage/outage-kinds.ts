import type { FillableDisk } from '../support/fillable-disk.ts'
import type { OwnPostgres } from '../support/own-postgres.ts'
import type { OwnRabbit } from '../support/own-rabbit.ts'

interface Dependencies {
  readonly rabbit: OwnRabbit
  readonly postgres: OwnPostgres
  readonly disk: FillableDisk
}

export interface Outage {
  readonly name: string
  begin(dependencies: Dependencies): Promise<void>
  end(dependencies: Dependencies): Promise<void>
  /** The checks that fail meanwhile. */
  readonly schedulers: string
  readonly worker: string | null
  readonly refusal: { readonly status: number; readonly code: string }
}

const storeAway = {
  schedulers: 'database',
  worker: null,
  refusal: { status: 503, code: 'STORE_UNAVAILABLE' },
}
const brokerAway = {
  schedulers: 'broker',
  worker: 'broker',
  refusal: { status: 503, code: 'BROKER_UNAVAILABLE' },
}

export const stoppedDatabase: Outage = {
  name: 'the database is stopped and started',
  begin: ({ postgres }) => postgres.stop('immediate'),
  end: ({ postgres }) => postgres.startAgain(),
  ...storeAway,
}

export const frozenDatabase: Outage = {
  name: 'the database does not answer',
  begin: ({ postgres }) => postgres.freeze(),
  end: ({ postgres }) => postgres.thaw(),
  ...storeAway,
}

/** Each dependency is lost once, and broker and database also stay connected but refuse to write. */
export const mainOutages: readonly Outage[] = [
  {
    name: 'the broker is killed and comes back with its data',
    begin: ({ rabbit }) => rabbit.kill(),
    end: ({ rabbit }) => rabbit.startAgain(),
    ...brokerAway,
  },
  {
    name: 'the broker blocks publishers for want of memory',
    begin: ({ rabbit }) => rabbit.raiseMemoryAlarm(),
    end: ({ rabbit }) => rabbit.clearMemoryAlarm(),
    ...brokerAway,
  },
  stoppedDatabase,
  {
    name: 'the database can only be read',
    begin: ({ postgres }) => postgres.setReadOnly(true),
    end: ({ postgres }) => postgres.setReadOnly(false),
    ...storeAway,
  },
  {
    name: 'the disk under the artifacts is full',
    begin: ({ disk }) => disk.fill(),
    end: ({ disk }) => disk.clear(),
    schedulers: 'artifact_store',
    worker: 'disk',
    refusal: { status: 507, code: 'STORE_FULL' },
  },
]

export const allOutages: readonly Outage[] = [
  ...mainOutages,
  {
    name: 'the broker blocks publishers for want of disk',
    begin: ({ rabbit }) => rabbit.raiseDiskAlarm(),
    end: ({ rabbit }) => rabbit.clearDiskAlarm(),
    ...brokerAway,
  },
  frozenDatabase,
]
