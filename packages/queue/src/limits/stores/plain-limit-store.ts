import type { CopyCheck, CopyState, LeaseAnswer, LeaseRequest, LimitRecord, LineAnswer } from '@celeriac/core'
import type { LineExchange, RecordSwap, TaskLineStore, TurnRequest } from '@celeriac/core'
import { MemoryCalls } from './memory-calls.ts'
import { MemoryExchange, release } from './memory-exchange.ts'
import { acquireLease, holdKey, openQueue, takeTurn, type LimitState } from './memory-state.ts'

export type StateChange<Result> = (state: LimitState, now: number) => Result

/** A store whose leases, turns and lines are plain data in this process while they change. */
export abstract class PlainLimitStore implements TaskLineStore {
  abstract start(): Promise<void>
  abstract stop(): Promise<void>
  abstract readRecord(key: string): Promise<LimitRecord>
  abstract swapRecord(swap: RecordSwap): Promise<boolean>
  abstract removeExpired(limit: number): Promise<number>
  /** Applies the change atomically. `isNews` tells from its result whether other workers may have something to do. */
  protected abstract change<Result>(
    change: StateChange<Result>,
    isNews?: (result: Result) => boolean,
  ): Promise<Result>

  acquireLease(request: LeaseRequest): Promise<LeaseAnswer> {
    return this.change((state, now) => acquireLease(state, request, now))
  }

  releaseLease({ key, holder }: Pick<LeaseRequest, 'key' | 'holder'>): Promise<void> {
    return this.change(
      (state, now) => release(state, key, holder, now),
      () => true,
    )
  }

  takeTurn(request: TurnRequest): Promise<number> {
    return this.change((state, now) => takeTurn(state, request, now))
  }

  holdKey({ key, holdMs }: { readonly key: string; readonly holdMs: number }): Promise<void> {
    return this.change((state, now) => holdKey(state, key, holdMs, now))
  }

  exchangeCalls(request: LineExchange): Promise<LineAnswer> {
    const { releases, ends, entries } = request
    return this.change(
      (state, now) => new MemoryExchange(state, request, now).run(),
      ({ claims }) => releases.length + ends.length + entries.length + claims.length > 0,
    )
  }

  wakeCalls(prefixes: readonly string[]): Promise<number> {
    return this.change((state, now) => new MemoryCalls(state, now).wake(prefixes), Boolean)
  }

  readCalls(prefix: string): ReturnType<Required<TaskLineStore>['readCalls']> {
    return this.change(({ calls }) =>
      [...calls.values()]
        .filter(({ id }) => id.startsWith(prefix))
        .slice(0, 20)
        .map((call) => ({ ...call, isClaimed: call.holder !== null && !call.isReview })),
    )
  }

  purgeCalls(queue: string): Promise<number> {
    return this.change((state, now) => new MemoryCalls(state, now).purge(queue), Boolean)
  }

  countCalls(queue: string): Promise<number> {
    return this.change((state) => {
      const { ids, claimed } = openQueue(state, queue)
      return ids.size - claimed.sorted.length
    })
  }

  checkCopies(checks: readonly CopyCheck[]): Promise<readonly CopyState[]> {
    return this.change((state, now) => checks.map((check) => new MemoryCalls(state, now).checkCopy(check)))
  }
}
