const measures = { sepal_len: 5.1, sepal_width: 3.5, petal_len: 1.4, petal_width: 0.2 }
const row = { id: 1, ...measures, category: 'Iris-setosa' }

/** Examples of the schemas of the articles' system. */
export const irisExamples: Readonly<Record<string, unknown>> = {
  Iris: row,
  IrisList: [row],
  IrisBody: { ...measures, category: 'Iris-setosa' },
  IrisTrainStarted: { train_task_id: '01a1fc1c-c625-74b9-83de-9685714d747d' },
  IrisTraining: { status: 'SUCCESS', result: [{ ...measures, cluster: 1 }] },
  IrisPredictBody: measures,
  ArticlesError: { sepal_len: ['A valid number is required.'] },
}
