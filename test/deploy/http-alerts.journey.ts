import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { ensurePrometheus } from '../../scripts/prometheus.mjs'
import { prometheusDir } from './rule-files.ts'

// The security guide promises one of these alerts. tools.slow.ts runs the rule tests of every group.
test('CeleriacLoginsFailing and the other HTTP alerts fire and stay quiet as their rule tests say', async () => {
  const { promtool } = ensurePrometheus()
  const args = ['test', 'rules', 'tests/logins.test.yml', 'tests/http.test.yml']
  const { stdout } = await promisify(execFile)(promtool, args, { cwd: prometheusDir })
  expect(stdout).toContain('SUCCESS')
})
