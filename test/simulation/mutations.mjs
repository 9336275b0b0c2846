// The bugs that are planted in the real sources, one at a time. The simulation must find each.
//
// A bug is anchored to comments `// mutation point: NAME (ARGUMENT, …)`, in whichever file they stand. Its code runs `before`
// the statement that follows the comment, or `instead` of it, and is given the expressions in parentheses.
//
// The search for a bug begins at its `seed`, which is known to find it. If a change of the sources alters the order of
// steps, the search goes on from there and only takes longer. `--mutations` prints the seeds to write here.

const skip = { instead: () => '' }
const ackFirst = { before: (deliveries) => `for (const early of ${deliveries}) early.ack()` }

export const mutations = [
  {
    name: 'no-fence',
    what: 'batches are written without the epoch of their partition',
    seed: 1004,
    points: { 'no-fence': skip },
  },
  {
    name: 'peers-not-counted',
    what: 'a scheduler ignores what its peers run in a pool',
    seed: 558,
    points: { 'peers-not-counted': skip },
  },
  {
    name: 'ack-before-commit',
    what: 'events are acked before what they change is stored',
    seed: 4,
    points: { 'ack-before-commit': ackFirst },
  },
  {
    name: 'publish-before-commit',
    what: 'successors are sent before the batch that makes them ready is stored',
    seed: 4,
    points: {
      'publish-before-commit': { before: (dispatcher, draft) => `${dispatcher}.dispatch(${draft}.effects)` },
    },
  },
  {
    name: 'no-outbox-at-takeover',
    what: 'ready rows are not sent again by the next owner',
    seed: 27,
    points: { 'no-outbox-at-takeover': { before: (state) => `if (${state} === 'ready') continue` } },
  },
  {
    name: 'no-resend',
    what: 'a task message that was not confirmed is not sent again',
    seed: 1701,
    points: { 'no-resend': skip },
  },
  {
    name: 'no-scan',
    what: 'queued runs that nobody announced are not looked for',
    seed: 21,
    points: { 'no-scan': skip },
  },
  {
    name: 'takeover-without-loading',
    what: 'a partition is taken over without its runs',
    seed: 1,
    points: { 'takeover-without-loading': skip },
  },
  {
    name: 'no-wakes-at-takeover',
    what: 'retries and deadlines of loaded runs are not scheduled',
    seed: 92,
    points: { 'no-wakes-at-takeover': skip },
  },
  {
    name: 'no-reload-after-refusal',
    what: 'memory stays ahead of the database after a batch was refused',
    seed: 441,
    points: { 'no-reload-after-refusal': skip },
  },
  {
    name: 'give-back-forgets',
    what: 'a delivery that is for another scheduler is acked instead of given back',
    seed: 274,
    points: { 'give-back-forgets': { instead: (delivery) => `${delivery}.ack()` } },
  },
  {
    name: 'older-attempt-accepted',
    what: 'results of an earlier attempt count for the current one',
    seed: 456,
    points: { 'older-attempt-accepted': skip, 'older-attempt-remembered': skip },
  },
  {
    name: 'retry-keeps-number',
    what: 'a new attempt has the number of the one before',
    seed: 6,
    points: {
      'retry-keeps-number': {
        before: (task) => `${task} = { ...${task}, attempt: Math.max(0, ${task}.attempt - 1) }`,
      },
    },
  },
  {
    name: 'one-success-any-end',
    what: 'one_success is content with an upstream operator that ended, however',
    seed: 6,
    points: {
      'one-success-any-end': {
        instead: (counts) =>
          `if (${counts}.succeeded + ${counts}.failed + ${counts}.skipped > 0) return 'run'`,
      },
    },
  },
  {
    name: 'cancel-revokes-nothing',
    what: 'workers are not told of a cancel',
    seed: 118,
    points: { 'cancel-revokes-nothing': skip },
  },
  {
    name: 'rerun-repeats',
    what: 'a rerun that is delivered again after its end is carried out again',
    seed: 51,
    points: { 'rerun-repeats': skip },
  },
  {
    name: 'cache-never-bypassed',
    what: 'the cache answers for a rerun, and in a run that has switched it off',
    seed: 9,
    points: { 'cache-never-bypassed': { before: () => 'return false' } },
  },
  {
    name: 'blamed-without-witness',
    what: 'failures alone set a worker aside',
    seed: 82,
    points: { 'blamed-without-witness': { before: (isFailing) => `return ${isFailing}` } },
  },
  {
    name: 'last-worker-set-aside',
    what: 'workers stay set aside when no other is left',
    seed: 79,
    points: { 'last-worker-set-aside': { before: () => 'return false' } },
  },
  {
    name: 'lost-lease-keeps-attempt',
    what: 'a lease that expires leads to the same attempt once more',
    seed: 122,
    points: {
      'lost-lease-keeps-attempt': {
        instead: (draft, task) => `${draft}.resend({ ...${task}, losses: ${task}.losses + 1 })`,
      },
    },
  },
  {
    name: 'lease-judged-by-the-deaf',
    what: 'leases expire at once although their renewals could not be heard, or wait to be read',
    seed: 6451,
    points: {
      'deafness-ignored': { before: () => 'return true' },
      'mark-not-awaited': {
        instead: (overdue, now) =>
          `for (const id of [...${overdue}.values()].flat()) this.#expire(id, ${now})`,
      },
      'late-renewal-ignored': skip,
    },
  },
  {
    name: 'leases-never-expire',
    what: 'nobody looks for overdue leases',
    seed: 207,
    points: { 'leases-never-expire': skip },
  },
  {
    name: 'hand-over-acks-first',
    what: 'a worker acks a long attempt before the engine is sure to hear of its lease',
    seed: 7,
    points: { 'hand-over-acks-first': ackFirst },
  },
  {
    name: 'assignment-not-leased',
    what: 'a worker runs an assigned attempt without a lease',
    seed: 9,
    points: { 'assignment-not-leased': { before: () => 'return this.#execute()' } },
  },
  {
    name: 'declined-forgotten',
    what: 'an attempt that its worker has declined is not placed again',
    seed: 102,
    points: { 'declined-forgotten': skip },
  },
  {
    name: 'result-acked-first',
    what: 'a worker acks a task before the broker has its result',
    seed: 6,
    points: { 'result-acked-first': ackFirst },
  },
  {
    name: 'undelivered-forgotten',
    what: 'a task that the broker gave up on is acked, and its sender is not told',
    seed: 35,
    points: { 'undelivered-forgotten': skip },
  },
  {
    name: 'lost-message-not-resent',
    what: 'an attempt whose message is gone is not sent again',
    seed: 80,
    points: { 'lost-message-not-resent': skip },
  },
  {
    name: 'waiting-taken-for-lost',
    what: 'an attempt that waits in its queue is taken for lost',
    seed: 191,
    points: { 'waiting-taken-for-lost': { before: (queues) => `${queues}.clear()` } },
  },
  {
    name: 'wait-event-of-any-attempt',
    what: 'a decision for an earlier attempt ends the current wait',
    seed: 32,
    points: { 'wait-event-of-any-attempt': skip },
  },
  {
    name: 'poll-without-pause',
    what: 'an operator that answers "not yet" is polled again at once',
    seed: 24,
    points: { 'poll-without-pause': { before: (afterMs) => `${afterMs} = 0` } },
  },
  {
    name: 'timeout-taken-for-due',
    what: 'a wait that reaches its timeout ends as if its time had come',
    seed: 2,
    points: {
      'timeout-taken-for-due': {
        before: (task, at) => `${task} = { ...${task}, wait: { ...${task}.wait, until: ${at} } }`,
      },
    },
  },
  {
    name: 'max-active-ignored',
    what: 'all items of a for_each begin at once',
    seed: 12,
    points: {
      'max-active-ignored': { before: (forEach) => `${forEach} = { ...${forEach}, maxActive: null }` },
    },
  },
  {
    name: 'fan-out-ends-early',
    what: 'a for_each ends while its last item is open',
    seed: 12,
    points: { 'fan-out-ends-early': { instead: (fanOut) => `if (${fanOut}.open > 1) return` } },
  },
  {
    name: 'rerun-keeps-outdated-items',
    what: 'items keep their results although what they read was run again',
    seed: 38,
    points: { 'rerun-keeps-outdated-items': skip },
  },
  {
    name: 'cancel-stops-finally',
    what: 'a cancel or a timeout ends the finally operators too',
    seed: 2,
    points: { 'cancel-stops-finally': { before: () => `return this.head.state === 'cancelling'` } },
  },
  {
    name: 'cancel-spares-children',
    what: 'a child run goes on after its parent has stopped waiting',
    seed: 12,
    points: { 'cancel-spares-children': skip },
  },
  {
    name: 'child-end-not-reported',
    what: 'a parent is not told that its child has ended',
    seed: 2,
    points: { 'child-end-not-reported': skip },
  },
  {
    name: 'no-recount-of-children',
    what: 'a parent that is loaded misses the children that ended meanwhile',
    seed: 1118,
    points: { 'no-recount-of-children': skip },
  },
  {
    name: 'orphan-keeps-running',
    what: 'a child whose cancel was lost in a crash goes on',
    seed: 1068,
    points: { 'orphan-keeps-running': skip, 'stopped-child-not-cancelled-again': skip },
  },
  {
    name: 'children-wait-for-memory',
    what: 'children wait for the memory that their parents hold',
    seed: 110,
    points: { 'children-wait-for-memory': { before: () => 'return true' } },
  },
  {
    name: 'news-used-twice',
    what: 'an event that has caused a firing counts for the next one too',
    seed: 96,
    points: { 'news-used-twice': skip },
  },
  {
    name: 'waiting-news-dropped',
    what: 'an event that has to wait for another source is deleted',
    seed: 8,
    points: { 'waiting-news-dropped': { before: (firings) => `return { firings: ${firings}, kept: [] }` } },
  },
]
