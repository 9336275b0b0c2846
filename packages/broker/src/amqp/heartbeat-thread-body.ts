interface HeartbeatData {
  readonly shared: Int32Array
  /** Indexes into `shared`. */
  readonly slots: Readonly<Record<'lock' | 'writeCount' | 'wakeUp', number>>
  /** Values of the lock. */
  readonly states: Readonly<Record<'free' | 'beating', number>>
  readonly fd: number
  readonly intervalMs: number
}

/** Runs from its text: see `ThreadBody` for the rules. */
export function sendHeartbeats({ shared, slots, states, fd, intervalMs }: HeartbeatData): void {
  const { writeSync } = process.getBuiltinModule('node:fs')
  const { lock, writeCount, wakeUp } = slots
  const { free, beating } = states
  const frame = Buffer.from([8, 0, 0, 0, 0, 0, 0, 206])
  for (let seen = 0; Atomics.wait(shared, wakeUp, 0, intervalMs) === 'timed-out';) {
    const count = Atomics.load(shared, writeCount)
    if (count === seen && Atomics.compareExchange(shared, lock, free, beating) === free) {
      for (let sent = 0, tries = 0; sent < frame.length && tries < 1000; tries++) {
        try {
          sent += writeSync(fd, frame, sent)
        } catch {
          // The socket is full or broken. Only a frame that was begun has to be finished.
          if (sent === 0) break
        }
      }
      Atomics.store(shared, lock, free)
    }
    seen = count
  }
}
