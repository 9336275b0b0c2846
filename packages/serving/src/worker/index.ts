export type { Predict, PredictAnswer, PredictOptions, PredictRuntime } from './predict-runtime.ts'
export { createPredictExtension } from './predict-worker.ts'
export type { ReceivedCall } from './prediction-call.ts'
