import {
  artifactLayout,
  createLogWriter,
  deletePreviousPoll,
  isObjectStore,
  pollMark,
  type LogWriter,
} from '@celeriac/artifacts'
import type { OperatorAttempt } from '@celeriac/core'
import { systemClock, type Logger } from '@celeriac/runtime'
import { logFields, type LogSink } from '@celeriac/tasks'

/**
 * Writes the output of attempts to their log files below the artifact root of the run, where the API reads it. The root
 * comes with the attempt: schedulers decide where artifacts lie.
 */
export function createArtifactLogs(logger: Logger): LogSink {
  const writers = new Map<string, LogWriter>()
  /** An algorithm that has printed will probably print again, so its next log file is created while the attempt runs. */
  const havePrinted = new Set<string>()
  const open = (attempt: OperatorAttempt, opensAhead: boolean): LogWriter => {
    let isReported = false
    const writer = createLogWriter({
      path: artifactLayout(attempt.artifactRoot).logUri(attempt),
      attemptId: attempt.attemptId,
      opensAhead,
      onError: (err) => {
        // A full disk fails every write, and an operator may print without end.
        if (!isReported)
          logger.error({ ...logFields(attempt), err }, 'the log of an attempt could not be written')
        isReported = true
      },
    })
    writers.set(attempt.attemptId, writer)
    return writer
  }
  const findOrOpen = (attempt: OperatorAttempt, opensAhead = false): LogWriter | undefined => {
    try {
      return writers.get(attempt.attemptId) ?? open(attempt, opensAhead)
    } catch (err) {
      // No driver knows this artifact root. The output is lost, the attempt is not.
      logger.error({ ...logFields(attempt), err }, 'the log of an attempt has no place')
      return undefined
    }
  }
  return {
    begin: (attempt) => {
      if (havePrinted.delete(attempt.algoName) && !isObjectStore(attempt.artifactRoot))
        findOrOpen(attempt, true)
    },
    append: (attempt, lines) => {
      havePrinted.add(attempt.algoName)
      findOrOpen(attempt)?.append(lines)
    },
    close: async (attempt, pollNote) => {
      if (pollNote !== undefined)
        findOrOpen(attempt)?.append([{ at: systemClock.now(), stream: 'system', text: pollMark + pollNote }])
      // On an object store, even an attempt without output has a log, so that a missing one is noticed.
      const writer = isObjectStore(attempt.artifactRoot)
        ? findOrOpen(attempt)
        : writers.get(attempt.attemptId)
      writers.delete(attempt.attemptId)
      await writer?.close()
      if (pollNote === undefined) return
      await deletePreviousPoll(artifactLayout(attempt.artifactRoot), attempt).catch((err: unknown) =>
        logger.warn({ ...logFields(attempt), err }, 'the log of the previous poll could not be deleted'),
      )
    },
  }
}
