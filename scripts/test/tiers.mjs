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
    'database-journey.slow.ts > PostgreSQL',
    'storage/journey.slow.ts > services that share no directory',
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

    // Exhaustive searches, and unit tests that start many processes.
    'adoption.test.ts',
    'advance.prop.test.ts',
    'cron-times.prop.test.ts',
    'mixed-faults.prop.test.ts',
    'model-check/explore.test.ts',
    'random-commands.prop.test.ts',
    'simulation/test/broker.test.ts',
    'simulation/test/seeds.test.ts',

    // Integration tests that start many processes, wait for timeouts or work on large inputs.
    'amqp-declarations.itest.ts',
    'amqp-reconnect.itest.ts',
    'api/paths.itest.ts',
    'app/connection.itest.ts',
    'articles.itest.ts',
    'backup/verify.itest.ts',
    'beat.itest.ts',
    'beat/events.itest.ts',
    'behind.itest.ts',
    'celery-differential.itest.ts',
    'child-recovery.itest.ts',
    'credit-deployments.itest.ts',
    'dispatch/placement.itest.ts',
    'distributed-worker.itest.ts',
    'document-desk.itest.ts',
    'engine-pools.itest.ts',
    'engine/test/faults.itest.ts',
    'engine/test/load.itest.ts',
    'frozen.itest.ts',
    'large-dag.itest.ts',
    'large-log.itest.ts',
    'leases.itest.ts',
    'leftovers.itest.ts',
    'local/conformance.itest.ts',
    'local/python.itest.ts',
    'lost-messages.itest.ts',
    'model-import.itest.ts',
    'operation-plans.itest.ts',
    'overload.itest.ts',
    'own-executor/conformance.itest.ts',
    'partition-count.itest.ts',
    'pg-connection.itest.ts',
    'pglite-data-dir.itest.ts',
    'pglite.itest.ts',
    'plain/on-rabbit.itest.ts',
    'predict-death.itest.ts',
    'random-deployments.itest.ts',
    'result/postgres.itest.ts',
    'retention-deaths.itest.ts',
    'silent-database.itest.ts',
    'slow-bodies.itest.ts',
    'start-worker.itest.ts',
    'starts/dataset-versions.itest.ts',
    'starts/events.itest.ts',
    'step-down.itest.ts',
    'supervision.itest.ts',
    'takeover.itest.ts',
    'task-commands.itest.ts',

    // End-to-end and Celery tests beyond the few that are quick.
    'calling-celery.interop.ts',
    'canonical.e2e.ts > embedded',
    'celery-worker.interop.ts',
    'connections.e2e.ts',
    'event-screen.e2e.ts',
    'examples.e2e.ts',
    'failures.e2e.ts',
    'inference.interop.ts',
    'malformed-messages.e2e.ts',
    'python-calls.interop.ts',
    'python-canvas.interop.ts',
    'python-sdk.e2e.ts',
    'revoked-lists.interop.ts',
    'task-faults.e2e.ts',
    'waits-and-ends.e2e.ts',

    // Python tests that fit many models or start many processes.
    'test_batch_predict.py',
    'test_commit_races.py',
    'test_deploy.py',
    'test_drift_reference.py',
    'test_entry_points.py',
    'test_environments.py > test_each_step_gets_its_own_versions_and_builds_only_once',
    'test_environments.py > test_limits_cancels_and_kills_leave_no_process_behind',
    'test_explain.py',
    'test_forest.py',
    'test_import_answers.py',
    'test_job_starter.py',
    'test_large_tables.py',
    'test_leakage.py',
    'test_learners.py',
    'test_model_preparation.py',
    'test_multi_class.py',
    'test_multi_class_evaluation.py',
    'test_read_sql.py > test_decimal_and_zoned_columns_can_be_trained_on_and_served',
    'test_regression.py',
    'test_runner.py',
    'test_scorers.py',
    'test_scoring.py',
    'test_served_equals_trained.py',
    'test_served_steps.py',
    'test_serving_check.py',
    'test_sklearn_compat.py',
    'test_sql_faults.py',
    'test_training.py',
    'test_training_progress.py',
    'test_type_check.py',
    'test_validation.py',
    'test_write_sql.py',
  ],
  // Quick tests named here leave CI too.
  full: [
    // Matrices and long waits of components that have a journey in CI.
    'celery-worker-differential.itest.ts',
    'child-pool.itest.ts',
    'demand/demand.itest.ts',
    'files.e2e.ts',
    'nothing-grows.itest.ts',
    'plain-tasks.e2e.ts',
    'python-workflows.e2e.ts',
    'starts/history.itest.ts',
    'starts/limits.itest.ts',
    'task-result-plans.itest.ts',
    'watch-screen.e2e.ts',
    'test_descendants.py',
    'test_golden_numbers.py',
    'test_odd_tables.py',
    'test_random_chains.py',
    'test_s3_files.py',

    // Tests that need MinIO from conda-forge.
    'test_s3_operators.py',
    'test_s3_store.py',

    // Tests that build many environments.
    'test_pyfunc_models.py',
    'test_pyfunc_forms.py > test_a_constraint_binds_only_a_package_that_is_needed',
    'test_environments.py',
  ],
}

/** CI repeats these on the other supported major version of Node.js. `test:full` adds all unit and integration tests. */
export const onOtherNodeInCi = ['canonical.e2e.ts', 'task-faults.e2e.ts']
