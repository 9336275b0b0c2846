const settings = { weight: 3, min_share: 2, mode: 'fair', max_running: null }
const executors = [{ executor: 'local', running: 7, waiting: 40, share: 6, slots: 8 }]
const pool = { name: 'production', ...settings, is_defined: true, executors }

/** Examples of the schemas of scheduling pools. */
export const poolExamples: Readonly<Record<string, unknown>> = {
  Pool: pool,
  PoolBody: settings,
  PoolList: { in_use: true, items: [pool] },
  PoolImportBody: { xml: '<allocations><pool name="production"><weight>3</weight></pool></allocations>' },
  ImportedPools: { items: [pool], warnings: [] },
}
