/** DBOS for TypeScript. For each line `{ calls, steps }`, it runs that many workflows at once and prints the milliseconds. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { z } from 'zod'

/** The SDK is installed on demand, so the compiler does not have its types. */
interface Dbos {
  setConfig(config: object): void
  launch(): Promise<void>
  shutdown(): Promise<void>
  registerWorkflow<Workflow>(workflow: Workflow, options: { name: string }): Workflow
  runStep<Value>(step: () => Promise<Value>, options: { name: string }): Promise<Value>
}

const [folder = '', systemDatabaseUrl] = process.argv.slice(2)
const { DBOS } = createRequire(join(folder, 'package.json'))('@dbos-inc/dbos-sdk') as { DBOS: Dbos }

async function runSteps(count: number): Promise<number> {
  let value = 0
  for (let index = 0; index < count; index++)
    value = await DBOS.runStep(() => Promise.resolve(index + 1), { name: `step-${index}` })
  return value
}

const workflow = DBOS.registerWorkflow(runSteps, { name: 'steps' })
DBOS.setConfig({
  name: 'bench',
  systemDatabaseUrl,
  runAdminServer: false,
  enableOTLP: false,
  tracingEnabled: false,
  logLevel: 'error',
})
await DBOS.launch()
for await (const line of createInterface({ input: process.stdin })) {
  const { calls, steps } = z.object({ calls: z.int(), steps: z.int() }).parse(JSON.parse(line))
  const startedAt = performance.now()
  const values = await Promise.all(Array.from({ length: calls }, () => workflow(steps)))
  if (values.some((value) => value !== steps)) throw new Error('a workflow returned a wrong value')
  console.log(JSON.stringify(performance.now() - startedAt))
}
await DBOS.shutdown()
