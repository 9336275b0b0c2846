import type { ModelView } from '@celeriac/contracts/http'
import { expect, it } from 'vitest'
import { haveSameRows, modelLines, isFromTrial } from '../../src/models/model-lines.ts'
import { chooseLeadingMeasures } from '../../src/report/measures.ts'

const version = (name: string, number: number, more: Partial<ModelView> = {}): ModelView =>
  ({ name, version: number, aliases: [], archived_at: null, deployment: {}, ...more }) as unknown as ModelView

it('has one line for each model, with the version that answers', () => {
  const archived = { archived_at: '2026-01-01T00:00:00Z' }
  const lines = modelLines([
    version('a', 3),
    version('b', 2, archived),
    version('a', 2, { aliases: ['champion'] }),
    version('b', 1),
    version('c', 1, archived),
  ])
  expect(
    lines.map(({ name, newest, serving, versions }) => [name, newest.version, serving?.version, versions]),
  ).toEqual([
    ['a', 3, 2, 2],
    ['b', 2, 1, 2],
    ['c', 1, undefined, 1],
  ])
})

it('a held version does not answer, unless it did so before an upgrade', () => {
  const held = { deployment: { held: { reason: 'draft' } } }
  const lines = modelLines([
    version('a', 2, held),
    version('a', 1),
    version('b', 1, held),
    version('c', 1, { deployment: { held: { reason: 'draft', serves: true } } }),
  ])
  expect(lines.map(({ serving }) => serving?.version)).toEqual([1, undefined, 1])
})

it('only a version that is held back as a draft is marked as a trial', () => {
  const deployments = [{ held: { reason: 'draft' } }, { held: { reason: 'backfill' } }, {}]
  expect(deployments.map((deployment) => isFromTrial({ deployment }))).toEqual([true, false, false])
})

it('a list of versions leads with scores, and shows counts only if there are none', () => {
  const counts = { converged: 1, failed_trials: 0 }
  const tuned = { ...counts, train_accuracy: 0.9, train_seconds: 2, cv_auc_std: 0.01, cv_auc: 0.8 }
  expect(chooseLeadingMeasures({ ...tuned, auc: 0.7 })).toEqual(['auc', 'cv_auc', 'train_accuracy'])
  expect(chooseLeadingMeasures(counts)).toEqual(['converged', 'failed_trials'])
})

it.each([
  [{ rows_hash: 'r', data_hash: 'a' }, { rows_hash: 'r', data_hash: 'b' }, true],
  [{ rows_hash: 'r', data_hash: 'a' }, { rows_hash: 's', data_hash: 'b' }, false],
  [{ data_hash: 'a' }, { data_hash: 'b' }, false],
  [{ data_hash: 'a' }, { rows_hash: 'r', data_hash: 'a' }, true],
])('%j and %j were trained on the same rows: %s', (one, other, expected) => {
  expect(haveSameRows({ deployment: one }, { deployment: other })).toBe(expected)
})
