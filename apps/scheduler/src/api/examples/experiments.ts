export const experimentExamples = (run: { readonly id: string }): Readonly<Record<string, unknown>> => ({
  AnnotateRunBody: { add_tags: ['baseline'], note: 'Before the new features.' },
  RunAnnotations: { run_id: run.id, tags: ['baseline'], note: null },
  ExperimentPage: {
    metrics: [{ key: 'auc', name: 'auc', operator: null, better: 'higher' }],
    parameters: [{ key: 'depth', name: 'depth', operator: null, differs: false }],
    items: [{ ...run, note: null, models: [], metrics: { auc: 0.78 }, parameters: { depth: 3 } }],
    next_cursor: null,
  },
})
