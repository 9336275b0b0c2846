import { createLogger } from '@celeriac/runtime'
import { Agent, request } from 'node:http'
import { expect, onTestFinished } from 'vitest'
import { startApi } from '../api/api-harness.ts'

/** A logger whose lines are kept. */
export function recordedLogger() {
  const lines: Record<string, unknown>[] = []
  const logger = createLogger({
    service: 'test',
    level: 'info',
    destination: { write: (line) => void lines.push(JSON.parse(line)) },
  })
  return { logger, lines }
}

/** Starts an API for one test, and a client that guesses tokens. */
export async function startGuessing() {
  const { logger, lines } = recordedLogger()
  const api = await startApi({ logger })
  onTestFinished(() => api.close())
  const agent = new Agent({ keepAlive: true, maxSockets: 16 })
  onTestFinished(() => agent.destroy())
  const statuses = new Map<number, number>()
  let guesses = 0
  const guess = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const index = guesses++
      const headers = { authorization: `Bearer guess-${index}-${'x'.repeat(index % 500)}` }
      request(`${api.url}/api/v1/runs/${index}`, { agent, headers }, (response) => {
        const { statusCode = 0 } = response
        statuses.set(statusCode, (statuses.get(statusCode) ?? 0) + 1)
        response.resume().on('end', resolve)
      })
        .on('error', reject)
        .end()
    })
  return {
    sendWrongTokens: async (count: number): Promise<void> => {
      for (let sent = 0; sent < count; sent += 50) await Promise.all(Array.from({ length: 50 }, guess))
    },
    /** `logged` has the number of refusals that each line of the log reports. */
    expectRefusals: (logged: readonly number[]): void => {
      expect([...statuses]).toEqual([[401, logged.at(-1)]])
      expect(lines.map(({ level, refusals, remote_address: address }) => [level, refusals, address])).toEqual(
        logged.map((count) => ['warn', count, '127.0.0.1']),
      )
      expect(JSON.stringify(lines)).not.toContain('guess-')
    },
  }
}
