import { withoutCodeSecrets } from '../code-server.ts'
import type { JobOutput } from '../driver.ts'
import { platformHttp } from '../platform-http.ts'
import type { SparkWorker } from './master-state.ts'

const TIMEOUT_MS = 10_000
const REPLACEMENT_CHARACTER = '\uFFFD'
const MAX_BYTES_OF_CHARACTER = 4

export interface LogRange {
  readonly driverId: string
  /** `stdout` has all that Python prints, and `stderr` has Spark's own log. */
  readonly logType: 'stdout' | 'stderr'
  /** In bytes. Without it the end of the log is read. */
  readonly offset?: number
  readonly byteLength: number
}

export const logPageUrl = (worker: SparkWorker, driverId: string): string =>
  `${worker.webuiaddress}/logPage/?driverId=${encodeURIComponent(driverId)}&logType=stdout`

/** Reads from the web UI of the Spark worker that has the job. The master's token is not sent there. */
export async function readWorkerLog(
  worker: SparkWorker,
  range: LogRange,
  caFile?: string,
): Promise<JobOutput> {
  const whole = await read(worker, range, caFile)
  if (range.offset === undefined || !whole.text.endsWith(REPLACEMENT_CHARACTER)) return whole
  // The worker decodes what it sends, so a range that ends within a character has to be asked for again, shorter.
  const length = whole.offset - range.offset
  for (let cut = 1; cut < Math.min(MAX_BYTES_OF_CHARACTER, length); cut++) {
    const shorter = await read(worker, { ...range, byteLength: length - cut }, caFile)
    if (!shorter.text.endsWith(REPLACEMENT_CHARACTER)) return shorter
  }
  return whole
}

async function read(worker: SparkWorker, range: LogRange, caFile: string | undefined): Promise<JobOutput> {
  const http = platformHttp({
    name: 'the Spark worker',
    url: worker.webuiaddress,
    caFile,
    timeoutMs: TIMEOUT_MS,
  })
  const query = new URLSearchParams(
    Object.entries(range).map(([key, value]): [string, string] => [key, `${value}`]),
  )
  const answer = await http.call('GET', `/log/?${query.toString()}`)
  const [heading, start, end] = /^==== Bytes (\d+)-(\d+) of .* ====\n/.exec(answer.text) ?? []
  if (heading === undefined) throw answer.refusal()
  // For a file that is not there yet, the range is empty and the text is an error of the worker's own.
  if (start === end) return { text: '', offset: range.offset ?? 0 }
  return { text: withoutCodeSecrets(answer.text.slice(heading.length)), offset: Number(end) }
}
