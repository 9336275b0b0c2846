export const childRunCases = (newRun, runningRun: string) => ({
  createChildRuns: [
    {
      what: 'one child',
      run: (store) =>
        store.createChildRuns([
          { ...newRun, parent: { runId: runningRun, ordinal: 0, attempt: 1, operatorId: 'op-0', depth: 1 } },
        ]),
      sorts: 'the children that are created together',
    },
  ],
  listChildRuns: [
    { what: 'of one run', run: (store) => store.listChildRuns(runningRun), index: 'runs_children' },
  ],
  listUnlinkedChildren: [
    { what: 'of one run', run: (store) => store.listUnlinkedChildren([runningRun]), index: 'runs_children' },
  ],
})
