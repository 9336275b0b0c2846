const points = [0.69, 0.41].map((value, step) => [step, value])

/** Examples of the schemas of curves and files. */
export const trackingExamples: Readonly<Record<string, unknown>> = {
  Tracking: {
    attempt: 1,
    metrics: [{ name: 'loss', value: 0.41 }],
    curves: [{ name: 'loss', count: 2, points }],
    files: [{ name: 'roc.png', bytes: 18_204, id: 'file-5c1e09a7b3d2f846' }],
    links: [{ label: 'MLflow', url: 'https://mlflow.example.com/#/experiments/1' }],
  },
  CurvePage: { attempt: 1, points, next_offset: null },
}
