export { encodeFrame, FrameDecoder } from './frame-codec.ts'
export {
  type ErrorOfChild,
  errorSchema,
  maxFrameBytes,
  maxResultFrameBytes,
  type RequestFrame,
} from './frames.ts'
export type { MemoryBound } from './kept-memory.ts'
export { LineSplitter } from './line-splitter.ts'
export { defaultLogLimits, LogBudget, type LogLimits } from './log-budget.ts'
export { type ExecutorCounts, executorMeter, executorMetricTable } from './metrics.ts'
export { type JobEnd, PoolChild } from './pool-child.ts'
export { PythonPool } from './python-pool.ts'
export type { PythonCommand } from './runner-parent.ts'
export { RunnerSocket } from './runner-socket.ts'
