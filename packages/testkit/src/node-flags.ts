/** V8 flags for the services and workers that a test starts. vitest.config.ts sets them, so benchmarks have none. */
export const testNodeFlags = (): string[] => process.env['TEST_NODE_FLAGS']?.split(' ').filter(Boolean) ?? []
