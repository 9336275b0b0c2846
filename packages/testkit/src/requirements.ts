/**
 * Declares what a test needs: `Linux`, or a name from scripts/requirements.mjs. If the machine lacks it, `npm test` reports the
 * test as left out, and CI as failed. Call it in a test or a hook, before anything is started.
 */
export function needs(...names: readonly string[]): void {
  const missing = (process.env['TEST_MISSING'] ?? '').split(',')
  if (process.platform !== 'linux') missing.push('Linux')
  const requirement = names.find((name) => missing.includes(name))
  if (requirement !== undefined)
    throw Object.assign(new Error(`this test needs ${requirement}`), { missingRequirement: requirement })
}
