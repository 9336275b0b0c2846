// The tier of each test. On two cores:
//
//   quick   npm test            at most 6 minutes
//   ci      .ci/run             the quick tests and these; at most 25 minutes with installs and checks
//   full    npm run test:full   every test
//
// By default *.test.ts, *.itest.ts, *.e2e.ts, *.interop.ts and the operators' tests are quick, and *.slow.ts, *.chaos.ts,
// *.outage.ts and tests_spark are full. The exceptions are below.
//
// A name is the end of a file's path, so it survives a move to another package. `FILE > TITLE` names the top-level
// tests or suites whose titles begin with TITLE, or a Python test function. A name that matches no test is an error.

export const tiers = {
  ci: [
    // One real journey for each component.
    'ray.slow.ts > the driver submits once',
    'ray.slow.ts > a job knows its run',
    'spark.slow.ts > an operator with a session runs on the cluster',
    'editor-building.slow.ts > a DAG is built with the mouse',
    'ledger.chaos.ts',
    'install.slow.ts > two that need the Python environment',
    'install.slow.ts > the package has the templates',
    'install.slow.ts > a program in TypeScript compiles',
    'install.slow.ts > the code and commands of README.md',

    // Security guards.
    'console/runs.slow.ts > markup in logs',
    'console/editor.slow.ts > names and values full of HTML',
    'wrong-tokens.slow.ts',
    'notifications.slow.ts',
    'http-calls.slow.ts',

    'leftovers.itest.ts',
  ],
  full: [],
}

/** CI repeats these on the other supported major version of Node.js. `test:full` adds all unit and integration tests. */
export const onOtherNodeInCi = ['canonical.e2e.ts', 'task-faults.e2e.ts']
