import { vi } from 'vitest'
import type { PlatformProcess } from './processes.ts'

/** What a service printed up to its first line; it goes on. Also used in a hook, where expect.poll is not allowed. */
export const firstLine = (service: PlatformProcess): Promise<string> =>
  vi.waitFor(
    () => {
      if (!service.stdout.includes('\n')) throw new Error(`not a line yet:\n${service.output}`)
      return service.stdout
    },
    { timeout: 60_000, interval: 100 },
  )
