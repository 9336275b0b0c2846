import { noResources, poolDefaults, measureUsage } from '@celeriac/core'
import { describe, expect, test } from 'vitest'
import { documentWith, parsed } from '../../../dag/test/document/documents.ts'
import { aResult, RunHarness } from '../../../core/test/builders.ts'
import { recordOf, underWay } from './explain-fixture.ts'
import { chain, codes, explain, one } from './told-reasons.ts'

export function heldBackCases(): void {
  test('a running operator names the artifact store while its worker cannot reach it', () => {
    const harness = underWay(one())
    harness.begin('fit')
    const outage = 'the artifact store s3://data is unreachable (it does not answer)'
    const pauseOf = (worker) => `the disk of ${worker} is full; ${outage}; operators wait for it`
    expect(explain(harness, 'fit', { pauseOf })).toMatchObject({
      summary: `it cannot read or write on ${harness.task('fit').worker}, because ${outage}`,
      next: 'the artifact store answers again',
    })
    expect(explain(harness, 'fit', { pauseOf: () => 'the disk is full' }).next).toBe('it finishes')
  })

  describe('an operator with a condition', () => {
    const guarded = (rule = 'all_success'): RunHarness => {
      const deploy = { task: 'deploy', depends_on: 'fit', when: '1 > 2', trigger_rule: rule }
      const harness = new RunHarness(parsed(documentWith({ fit: { task: 'fit' }, deploy })).plan).start()
      expect(codes(explain(harness, 'deploy'))).toEqual(['waits_for_upstream', 'waits_for_condition'])
      harness.succeed('fit')
      return harness
    }

    test('waits for it, and is skipped with its verdict', () => {
      const harness = guarded()
      expect(explain(harness, 'deploy').summary).toBe(
        'it runs only if 1 > 2, which deploy.when (ready) evaluates',
      )
      harness.succeed('deploy.when', aResult({ skipped: '`1 > 2` is false' }))
      expect(explain(harness, 'deploy').summary).toBe(
        'it was skipped, because its condition `1 > 2` is false',
      )
    })

    test.each([
      ['fit.auc > parameters.bar', '"fit.auc" > "parameters.bar"'],
      [`"fit.top-1" > 0 AND '"a.b"' = ''`, `"fit.top-1" > 0 AND '"a.b"' = ''`],
    ])('shows %s with no quotes but its own', (when, evaluated) => {
      const operators = { fit: { task: 'fit' }, deploy: { task: 'deploy', when } }
      const harness = new RunHarness(parsed(documentWith(operators, { parameters: { bar: 1 } })).plan).start()
      harness.succeed('fit')
      expect(explain(harness, 'deploy').summary).toContain(`it runs only if ${when},`)
      const verdict = `is false, with fit.note = 'it\\'s "a.b"'`
      harness.succeed('deploy.when', aResult({ skipped: `\`${evaluated}\` ${verdict}` }))
      expect(harness.task('deploy.when').result?.skipped).toBe(`\`${when}\` ${verdict}`)
      expect(explain(harness, 'deploy').summary).toContain(`\`${when}\` ${verdict}`)
    })

    test('tells why it could not be evaluated', () => {
      const harness = guarded()
      harness.fail('deploy.when')
      expect(explain(harness, 'deploy').summary).toBe(
        'it cannot run, because its condition could not be evaluated: no',
      )
    })

    test('is explained by the trigger rule that its document gives it', () => {
      expect(codes(explain(guarded('one_failed'), 'deploy'))).toEqual(['nothing_failed'])
    })
  })

  test.each([
    [
      8,
      null,
      'it is waiting for a slot: its pool default (weight 1, min share 0) is entitled to 1.6 of 8 slots of the executor local and has 3 operators in flight; night has 7 at weight 4',
    ],
    [8, 3, 'its pool default is at its limit: 3 operators in flight, and max_running is 3'],
    [8, 0, 'its pool default is paused: its max_running is 0'],
    [
      0,
      null,
      'no worker reports slots for the executor local; it is held in the pool default, behind 10 operators in the queue',
    ],
  ])(
    'an operator that its pool holds back, with %s slots and a limit of %s',
    (slots, maxRunning, summary) => {
      const demand = { executor: 'local', kind: null, started: 0, blocked: 0, waiting: 20, claims: [] }
      const pools = measureUsage(
        [
          { ...demand, pool: 'default', running: 3 },
          { ...demand, pool: 'night', running: 7 },
        ],
        (name) => ({ ...poolDefaults(name), ...(name === 'night' ? { weight: 4 } : { maxRunning }) }),
        () => slots,
      )
      expect(explain(underWay(one()), 'fit', { pools }).reasons.map(({ message }) => message)).toEqual([
        summary,
        'the pool is holding 20 operators and serves the oldest run first; this one has a head start of 0 s',
      ])
    },
  )

  test.each([
    ['w2', 'waits_for_other_worker'],
    ['w1', 'message_not_confirmed'],
  ])('an operator that failed on w1, while only %s lives, is explained by %s', (worker, code) => {
    const harness = underWay(one())
    const run = { ...recordOf(harness), tasks: [{ ...harness.task('fit'), failedOn: ['w1'] }] }
    const offer = { worker, attempts: new Set() }
    const offers = { of: () => offer, serving: () => [offer], isDeclared: () => false }
    expect(codes(explain(harness, 'fit', { run, offers }))).toEqual([code])
  })

  test('a ready operator tells whether resources or its data keep it', () => {
    const site = { worker: 'w1', host: 'a', zone: null }
    const harness = underWay(chain)
    const outputs = { 0: { type: 'Table', uri: 'file:///t', held: { ...site, bytes: 2e8 } } } as const
    const result = { outputs, metrics: {}, compat: [] }
    harness.send({ type: 'succeeded', ordinal: 0, attempt: 1, result, worker: 'w1', startedAt: null })
    const offer = {
      ...site,
      capacity: { ...noResources, gpu: 1 },
      room: noResources,
      slots: new Map([['local', { all: 1, free: 0 }]]),
      attempts: new Set([harness.task('split').attemptId!]),
      declined: new Set<string>(),
      heardAt: 0,
      lapsesAt: Infinity,
    }
    const asking = (gpu: number) => {
      const resources = gpu === 0 ? {} : { resources: { ...noResources, gpu } }
      const operators = harness.run.plan.operators.map((operator) => ({ ...operator, ...resources }))
      const offers = { of: () => offer, serving: () => [offer], isDeclared: () => true }
      return explain(harness, 'split', { run: { ...recordOf(harness), plan: { operators } }, offers })
    }
    expect(asking(0).summary).toBe(
      'it is waiting for w1, because the host a holds 191 MiB of its inputs; it waits at most 2 s at this locality level (process)',
    )
    expect([0, 1, 2].map(asking).flatMap(codes)).toEqual([
      'waits_for_locality',
      'waits_for_resources',
      'fits_nowhere',
    ])
    const naming = (connection: string, isAccepting = true) => {
      const named = { connectionParams: ['connection'], params: { connection } }
      const operators = harness.run.plan.operators.map((operator) => ({ ...operator, ...named }))
      const having = { ...offer, connections: ['shop'], slots: new Map([['local', { all: 1, free: 0 }]]) }
      const offers = {
        of: () => having,
        serving: () => (isAccepting ? [having] : []),
        isDeclared: () => false,
      }
      const run = { ...recordOf(harness), plan: { operators } }
      return explain(harness, 'split', { run, offers, consumersOf: () => ['w1'] })
    }
    expect([naming('shop'), naming('crm')].flatMap(codes)).toEqual(['waits_for_connection', 'no_connection'])
    expect(naming('shop', false).summary).toBe(
      'no worker with the connection shop is accepting operators: w1',
    )
  })
}
