import { z } from 'zod'
import { failed, passed, type Finding } from '../check-probe.ts'

export const connectVersionsSchema = z.object({
  spark: z.string(),
  java: z.string(),
  client: z.string(),
  python: z.string(),
  executable: z.string(),
  packages: z.record(z.string(), z.string()),
})
export type ConnectVersions = z.infer<typeof connectVersionsSchema>

/** `4.0` of `4.0.5-vendor-1`. */
const lineOf = (version: string): string => version.split('.', 2).join('.')

/** How to get the client that belongs to the server; null if this is the one. */
export function adviseOnClient({ spark, client, executable }: ConnectVersions): string | null {
  const line = lineOf(spark)
  if (line === lineOf(client)) return null
  return `The client is ${client} and the server ${spark}. On every worker, run: celeriac setup --spark-connect ${line} (with CELERIAC_PYTHON: ${executable} -m pip install "pyspark-client==${line}.*")`
}

/** Some pairs of versions work, so a different client is a warning here, and the operators decide. */
export function judgeVersions(versions: ConnectVersions): Finding[] {
  const { spark, java, client, python, executable, packages } = versions
  const installed = Object.entries({ pyspark: client, ...packages }).map((each) => each.join(' '))
  const listed = installed.join(', ')
  const server = `Spark ${spark} with Java ${java}`
  const isTooOld = Number.parseInt(spark, 10) < 4
  const advice = isTooOld ? null : adviseOnClient(versions)
  return [
    passed('python', `Python ${python} at ${executable} on this machine`),
    advice === null
      ? passed('packages', listed)
      : { ...failed('packages', listed, advice), verdict: 'warning' },
    isTooOld
      ? failed(
          'session',
          server,
          'Spark Connect needs Spark 4.0 or newer. For 3.5, use a spark or livy platform.',
        )
      : passed('session', server),
  ]
}
