/** Entry point of a decoder process. Its argument is the memory limit in MiB. */
import { isAppError, messageOf } from '@celeriac/core'
import { startWatchdog, type ThreadAnswer } from '@celeriac/runtime/threads'
import { decoderJobs, type DecoderJobs } from './decoder-jobs.ts'
import type { DecoderAnswer } from './decoder.ts'

const mib = 1_048_576

// Decoding blocks the main thread, so another thread watches the memory and the parent.
startWatchdog({ intervalMs: 25, maxRssBytes: Number(process.argv[2]) * mib })

// Ctrl-C and systemd signal the whole process group. The parent still needs the current answer while it drains.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => undefined)

async function runJob(name: keyof DecoderJobs, args: never[]): Promise<ThreadAnswer<unknown>> {
  try {
    const job: (...args: never[]) => unknown = await decoderJobs[name]()
    return { result: await job(...args) }
  } catch (error) {
    if (!isAppError(error)) return { defect: messageOf(error) }
    return { refusal: { code: error.code, message: error.message, details: error.details } }
  }
}

process.on('message', (message: Uint8Array | { name: keyof DecoderJobs; args: never[] }) => {
  // Bytes are the answer to a range request, for which `file-source.ts` is waiting.
  if (message instanceof Uint8Array) return
  const { name, args } = message
  void runJob(name, args).then((answer) =>
    process.send?.({ ...answer, residentMib: process.memoryUsage.rss() / mib } satisfies DecoderAnswer),
  )
})
