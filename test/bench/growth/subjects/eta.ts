import { startInstallation } from '../installation.ts'
import type { GrowthSubject } from '../subject.ts'

const inAnHour = { countdown: 3_600 }

export const subject: GrowthSubject = {
  of: 'tasks that are due in an hour',
  cost: 'seconds until the broker has confirmed all',
  sizes: [1_000, 10_000, 100_000],
  async prepare(surroundings) {
    const { app, timed, callMany } = await startInstallation(surroundings)
    await callMany(200, inAnHour)
    return async (size) => {
      const undelayedCalls = Math.min(size, 10_000)
      const undelayed = await timed(() => callMany(undelayedCalls))
      await app.purge()
      const { seconds, brokerMs } = await timed(() => callMany(size, inAnHour))
      return {
        cost: seconds,
        per_s: size / seconds,
        undelayed_per_s: undelayedCalls / undelayed.seconds,
        broker_ms_each: brokerMs / size,
        undelayed_broker_ms_each: undelayed.brokerMs / undelayedCalls,
      }
    }
  },
}
