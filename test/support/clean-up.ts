/** Like `Promise.all`, but it waits for all, so nothing is still starting or stopping when the caller cleans up. */
export async function settleAll<T extends readonly unknown[] | []>(promises: T) {
  await Promise.allSettled(promises)
  return Promise.all(promises)
}

/** If `start` fails, its caller has nothing to clean up with, so `undo` runs here. */
export async function undoOnFailure<T>(start: () => Promise<T>, undo: () => Promise<unknown>): Promise<T> {
  try {
    return await start()
  } catch (cause) {
    await undo().catch((error: unknown) => {
      throw new AggregateError([error], 'the start failed, and so did its clean-up', { cause })
    })
    throw cause
  }
}
