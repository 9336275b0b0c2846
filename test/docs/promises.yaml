# The tests that prove each promise. promises.test.ts checks this file.
#
# Every paragraph, list item and table row of these pages is named by its opening words, without markup. It stands under
# `says` with its tests (FILE > TITLE), or under `advice` if it only advises or warns. When you add a promise to an
# existing passage, add its test too.
pages:
  docs/guarantees.md:
    promises:
      - says: [Celeriac finishes, CI tests the promises]
        tests:
          - test/chaos/ledger.chaos.ts > with workers, schedulers and the broker broken, every run ends right and every operator takes effect once
          - test/simulation/test/seeds.test.ts > a few dozen seeds violate nothing
          - test/model-check/explore.test.ts > within the small bounds every property of hand-over and takeover holds
      - says: [Accepted work is stored]
        tests:
          - 'test/outage/outages.outage.ts > $name: refused with a time to come back, then all goes on'
          - test/outage/outages.outage.ts > after all of it nothing accepted is lost, every operator has taken effect once, and nothing is left behind
      - says: [A crash can cause]
        tests:
          - test/chaos/ledger.chaos.ts > with workers, schedulers and the broker broken, every run ends right and every operator takes effect once
          - packages/engine/test/engine.itest.ts > a commit that succeeded although its answer was lost is not done twice
          - packages/core/test/advance.test.ts > a result of an earlier attempt, a second result and a late start are ignored
      - says: [Operators run at least once]
        tests:
          - packages/operators/tests/test_commit_races.py > test_the_second_execution_reports_the_first_and_removes_what_is_its_own
          - packages/operators/tests/test_commit_races.py > test_executions_that_write_at_the_same_time_never_mix_their_files
          - test/chaos/ledger-s3.chaos.ts > without a shared directory and with MinIO killed too, every run ends right and every operator takes effect once
      - says: [Each run has one writer]
        tests:
          - packages/engine/test/engine.itest.ts > a scheduler that lost its partition without knowing it changes nothing
          - packages/engine/test/partitions/step-down.itest.ts > its partitions go to the peer, what it had in doubt changes nothing, and it takes part again
      - says: [An attempt has at most one]
        tests:
          - packages/engine/test/children/child-recovery.itest.ts > after a stop %s, the parent has one child
          - packages/engine/test/children/child-recovery.itest.ts > the end of a child that its parent never stored is found by the next scheduler
          - packages/engine/test/children/child-recovery.itest.ts > the next scheduler cancels the child of a cancelled parent
      - says: [A lost worker or scheduler, A worker dies, A scheduler dies]
        tests:
          - test/outage/takeover.outage.ts > what a worker ran that is %s runs elsewhere, and ends also when the first one comes back
          - test/outage/takeover.outage.ts > runs of a scheduler that is %s go on under another one, and end also when the first one comes back
          - test/outage/takeover.outage.ts > after all of it every run has ended right, every operator has taken effect once, and nothing is left behind
          - packages/executors/test/local/python.itest.ts > when Node is killed, no Python process stays behind
          - packages/engine/test/partitions/event-consumers.test.ts > an idle partition that the broker has passed on reaches its next owner within a second
          - test/outage/takeover.outage.ts > the broker expects a heartbeat every second from each worker and scheduler that consumes
          - packages/artifacts/test/attempt-logs.test.ts > continues a file that exists
          - apps/worker/test/artifact-logs.test.ts > the log of an attempt that a second worker takes over contains both executions
          - packages/engine/test/partitions/event-consumers.test.ts > with %i partitions, an idle one that a dead scheduler has just listed is taken over at beat %i
      - says: [A crashing operator]
        tests:
          - test/e2e/failures.e2e.ts > a Python process that ends by %s fails its attempt with %s, and the pool heals
      - says: [Other branches continue]
        tests:
          - test/e2e/failures.e2e.ts > a failed operator fails what hangs on it, other branches go on, and a rerun completes the run
          - apps/worker/test/start-worker.itest.ts > a message becomes a running Python operator, its log a file, its end a result
          - apps/scheduler/test/runs/runs.itest.ts > a run shows its operators, what they gave and how they failed
          - apps/cli/test/commands.test.ts > a watched run that fails is exit code 1, with its error and traceback
          - apps/cli/test/commands.test.ts > logs -f reads on by offset and goes over to the next attempt
      - says: [Operators are not retried]
        tests:
          - test/e2e/failures.e2e.ts > a failed operator fails what hangs on it, other branches go on, and a rerun completes the run
          - test/e2e/failures.e2e.ts > an operator with retries is tried again until it succeeds
          - packages/core/test/policies.test.ts > the backoff doubles up to its bound
          - packages/core/test/policies.test.ts > with jitter a delay lies between 1 ms and the full delay
          - packages/engine/test/runs/recovery.itest.ts > a retry that waits for its backoff survives the restart of the scheduler
          - packages/dag/test/document/plan.test.ts > an operator without settings gets the defaults
      - says: [Only retryable errors]
        tests:
          - packages/core/test/advance.test.ts > a failure that is not retryable fails at once
          - packages/executors/test/local/python.itest.ts > an algorithm that does not exist and a parameter that is not valid are not retried
          - packages/operators/tests/test_runner.py > test_failures_are_results
          - packages/operators/tests/test_runner.py > test_the_soft_time_limit_raises_in_the_operator
      - says: [timeout limits]
        tests:
          - packages/engine/test/dispatch/attempt-message.test.ts > an operator is interrupted at its timeout, and killed five seconds later
          - packages/executors/test/local/python.itest.ts > the soft time limit lets the operator clean up
          - packages/executors/test/local/python.itest.ts > an operator that hangs is killed at its time limit
          - packages/core/test/advance.test.ts > an attempt past its deadline is revoked and fails as timed out
          - packages/core/test/policies.test.ts > a waiting retry and a running attempt with a limit are owed a later event; others are not
      - says: [CELERIAC_TASK_MEMORY_MIB]
        tests:
          - packages/executors/test/local/python.itest.ts > an operator that takes more memory than its limit fails as such
          - packages/executors/test/local/memory.itest.ts > an operator past its memory limit is stopped with its use and the limit, and its neighbour goes on
          - packages/executors/test/local/memory.itest.ts > the processes of an operator share its limit
          - packages/executors/test/local/memory.itest.ts > a request %s
          - apps/worker/test/start-worker.itest.ts > the memory limit of the worker applies to its operators
      - says: [When its container is nearly full]
        tests:
          - packages/executors/test/local/memory.itest.ts > a nearly full container stops its largest operator, which may then run again
          - packages/core/test/worker-loss.test.ts > an operator that was stopped within its share of memory runs again without a retry, five times
      - says: [The worker samples memory]
        tests:
          - test/e2e/failures.e2e.ts > a Python process that ends by %s fails its attempt with %s, and the pool heals
      - says: [celeriac cancel RUN]
        tests:
          - test/e2e/failures.e2e.ts > a cancel stops the attempt that runs and everything that waits
          - packages/executors/test/local/faults.test.ts > an attempt that is deaf to the request to end is killed after the grace
          - packages/core/test/advance.test.ts > a cancelled run whose workers stay silent ends at its deadline
          - apps/scheduler/test/runs/runs.itest.ts > a finished run cannot be cancelled, a running one not rerun
          - packages/engine/test/batch/event-applier.test.ts > a cancel waits 15 seconds for the worker of a running operator
          - packages/executors/test/local/faults.test.ts > by default a cancelled attempt has five seconds before it is killed
          - packages/core/test/advance.test.ts > a cancel ends what is not running at once, revokes what is in flight and waits for what runs
      - says: [A cancel also ends]
        tests:
          - packages/engine/test/children/child-runs.itest.ts > a cancel reaches grandchildren, also one that waits for its admission
          - test/e2e/waits-and-ends.e2e.ts > the first cancel spares finally operators and says so, and the second ends them
      - says: [Recovery is automatic]
        tests:
          - packages/engine/test/engine.itest.ts > after a restart of everything behind a broker that forgets, runs in flight go on
          - packages/engine/test/runs/recovery.itest.ts > results that arrive while no scheduler lives are taken up by the next one
          - test/outage/outages.outage.ts > after all of it nothing accepted is lost, every operator has taken effect once, and nothing is left behind
      - says: [That worker comes back, 'dies, freezes or is cut off', comes back after that]
        tests:
          - packages/engine/test/leases/leases.itest.ts > who falls silent loses what it held; who beats keeps it; who comes back is told what is over
          - packages/engine/test/leases/leases.test.ts > a lease is overdue when it was not renewed for its term
          - packages/core/test/worker-loss.test.ts > an expired lease starts a new attempt without a retry, and the sixth fails the operator
      - says: [A worker shuts down]
        tests:
          - packages/tasks/test/worker/stopping.test.ts > what does not finish in time goes back to the queue, neither failed nor revoked
      - says: [One scheduler loses]
        tests:
          - packages/engine/test/partitions/database-watch.test.ts > a database that is gone (%s) is noticed within two seconds
          - packages/engine/test/partitions/step-down.itest.ts > its partitions go to the peer, what it had in doubt changes nothing, and it takes part again
      - says: [One of three RabbitMQ nodes]
        tests:
          - test/outage/broker-cluster.outage.ts > with node %i killed, all work goes on and new processes start
          - test/outage/broker-cluster.outage.ts > nothing that was accepted is lost, and the queues that were made meanwhile have all three members
      - says: [The database is down]
        tests:
          - packages/engine/test/engine.itest.ts > while the database is away the same batch is tried until it is back, and nothing is lost
          - packages/engine/test/metrics.test.ts > the load of the engine is what it is when somebody looks
      - says: [More runs arrive]
        tests:
          - packages/engine/test/runs/behind.itest.ts > runs that do not fit into memory wait queued in the database, and all of them end
      - says: [The artifact store is down]
        tests:
          - packages/engine/test/children/child-runs.itest.ts > the collector is sent only once its list is stored, and other runs go on meanwhile
      - says: [A run's rows are corrupt]
        tests:
          - packages/engine/test/runs/poison.itest.ts > a run with a corrupt plan is set aside at a takeover; the others go on, and so does it when it is mended
          - packages/engine/test/runs/set-aside.test.ts > a run that is set aside is tried every minute, and mended when it does not come back
          - packages/engine/test/metrics.test.ts > the load of the engine is what it is when somebody looks
          - packages/engine/test/runs/set-aside.test.ts > a run that is set aside is logged once as an error, with its id and the cause
      - says: [An outcome cannot be stored]
        tests:
          - packages/engine/test/runs/poison.itest.ts > an outcome that the database refuses is parked, and its operator fails instead of waiting for ever
      - says: [RabbitMQ notices]
        tests:
          - test/outage/takeover.outage.ts > what a worker ran that is %s runs elsewhere, and ends also when the first one comes back
          - test/docs/security.test.ts > by default a %s listens on loopback at %i, and sends a heartbeat every second
          - test/outage/takeover.outage.ts > the broker expects a heartbeat every second from each worker and scheduler that consumes
          - packages/engine/test/partitions/event-consumers.test.ts > with %i partitions, an idle one that a dead scheduler has just listed is taken over at beat %i
      - says: [Operators can run for days]
        tests:
          - test/outage/long-tasks.outage.ts > an operator that outlives the acknowledgement timeout of the broker is executed once
          - packages/executors/test/operators/hand-over.test.ts > the delivery is acked only after the confirm, however long that takes
          - packages/tasks/test/worker/heartbeat.test.ts > a worker says that it is online, how it is every second, and that it goes
      - says: [shuts down and reaches]
        tests:
          - test/outage/long-tasks.outage.ts > what was handed over to a worker that stops, or is killed, is executed by another one
          - packages/executors/test/operators/hand-over.test.ts > a worker that stops gives a leased attempt back to the engine
          - packages/core/test/worker-loss.test.ts > a returned lease starts a new attempt, and counts as neither a retry nor a loss
      - says: [disconnects just before]
        tests:
          - packages/executors/test/operators/hand-over.test.ts > the delivery is acked only after the confirm, however long that takes
          - packages/engine/test/leases/lease-watch.test.ts > a second worker that runs the attempt changes nothing while the first is alive, then holds it
          - packages/core/test/advance.test.ts > a result of an earlier attempt, a second result and a late start are ignored
      - says: [These new attempts]
        tests:
          - packages/core/test/worker-loss.test.ts > an expired lease starts a new attempt without a retry, and the sixth fails the operator
          - packages/core/test/worker-loss.test.ts > a returned lease starts a new attempt, and counts as neither a retry nor a loss
          - packages/executors/test/operators/hand-over.test.ts > no more run than there are slots, whatever the acks let the broker send; what cannot start is left to others
      - says: [With less than CELERIAC_MIN_FREE_DISK]
        tests:
          - apps/worker/test/start-worker.itest.ts > a worker under whose artifacts the disk is full says so, and takes no operators
          - packages/executors/test/operators/pausing.test.ts > a paused worker gives back what did not start, takes nothing, and lets the rest finish
          - 'test/outage/outages.outage.ts > $name: refused with a time to come back, then all goes on'
          - packages/operators/tests/test_commit_races.py > test_a_full_disk_is_named_and_may_be_tried_again
          - apps/worker/test/artifact-logs.test.ts > a disk that takes nothing costs the log, not the attempt, and is reported once per attempt
      - says: [A message that keeps coming back]
        tests:
          - test/e2e/task-faults.e2e.ts > a task that kills workers of the queue %s is parked after %i, and the others run
      - says: [An operator whose worker was lost]
        tests:
          - packages/broker/test/topology.test.ts > queues have the names and arguments that running installations have
          - packages/engine/test/engine.itest.ts > a task message that the broker gave up on fails its operator as lost with its worker
          - packages/tasks/test/worker/stopping.test.ts > an attempt that is handed back in good order again and again is not given up on
          - packages/tasks/test/worker/stopping.test.ts > after %i clean stops, an attempt outlives three more returns
          - packages/core/test/worker-loss.test.ts > an attempt that the broker gave up on before it started is replaced once, without a retry
      - says: [A prediction whose worker]
        tests:
          - packages/serving/test/worker/predict-death.itest.ts > rows that end every worker which scores them end three, and are answered by the next; what comes after is scored
          - 'packages/serving/test/worker/returned-calls.test.ts > the copy is the call, with its count and the deadline that it has: coming back gives it no more time'
      - says: [An engine event]
        tests:
          - packages/engine/test/lost/undelivered-consumer.test.ts > what is given up on again and again is returned after longer and longer pauses
          - packages/engine/test/lost/undelivered-consumer.test.ts > a result that came back twenty times is parked, and its attempt has failed
      - says: [An event for a run]
        tests:
          - packages/engine/test/runs/set-aside.test.ts > a run whose rows change whenever they are stored is not loaded again for ever
          - packages/engine/test/runs/poison.itest.ts > a run that cannot be stored is set aside, and its cancel is parked, not lost
      - says: [An undelivered message]
        tests:
          - packages/engine/test/lost/undelivered-consumer.test.ts > however many schedulers end while they hold it, a result is not dropped by a queue with the limit of RabbitMQ 4
          - packages/engine/test/lost/undelivered-consumer.test.ts > what ends every scheduler that reads it is parked unread in the end
      - says: [An unreadable message]
        tests:
          - test/e2e/malformed-messages.e2e.ts > a message of the wrong shape on any queue is parked with its reason, and the platform goes on
      - says: [A message to park]
        tests:
          - packages/broker/test/memory-broker.test.ts > a malformed message that cannot be parked goes back to its queue
          - packages/broker/test/memory-broker.test.ts > a malformed message that can never be parked is logged and rejected in the end
      - says: [Nothing is counted]
        tests:
          - packages/engine/test/lost/undelivered-consumer.test.ts > a failure that cannot be reported yet is reported later, without a further delivery
          - packages/engine/test/faults.itest.ts > an operator whose message the broker refuses for good fails with its words; what is ready beside it is sent
          - packages/broker/test/amqp-refusals.itest.ts > of many messages those that the broker refuses for good are rejected alone, and all others arrive
          - packages/broker/test/memory-broker.test.ts > tries to park a message are not counted while the broker is %s
          - packages/broker/test/amqp-refusals.itest.ts > the reason why the broker refuses a message is logged
          - packages/executors/test/operators/log-fields.test.ts > a result that the broker refuses for good is logged with its attempt and the reason
      - says: [Parked messages are kept]
        tests:
          - test/e2e/malformed-messages.e2e.ts > a message of the wrong shape on any queue is parked with its reason, and the platform goes on
          - apps/cli/test/task-commands.itest.ts > parked messages are listed without their bodies, and sent back to their queue
          - 'packages/executors/test/operators/refusals.test.ts > a task that only newer workers can read is parked, and may still be run: nobody is told that it failed'
      - says: [Purging a queue, An operator's message or result]
        tests:
          - packages/engine/test/lost/lost-messages.itest.ts > a task that was purged from RabbitMQ is sent again as the same attempt, and costs no retry
          - packages/engine/test/lost/lost-messages.itest.ts > an attempt is sent again when the worker that started it is there, but neither has it nor has told its end
          - packages/engine/test/lost/loss-watch.test.ts > a loss is found within 30 seconds, but resent only once the event queue is read to its end
      - says: [A run's announcement]
        tests:
          - packages/engine/test/engine.itest.ts > a run that nobody announced is found by scan
          - packages/engine/test/partitions/event-consumers.test.ts > the owner of a partition looks for queued runs every second
      - says: [The result of a leased attempt]
        tests:
          - packages/executors/test/operators/hand-over.test.ts > a lease is renewed until the result is confirmed
          - packages/engine/test/leases/leases.itest.ts > who falls silent loses what it held; who beats keeps it; who comes back is told what is over
      - says: [A task in a DAG, Celery cannot report]
        tests:
          - packages/engine/test/lost/lost-messages.itest.ts > a plain task is sent again when its queue was deleted
          - packages/engine/test/lost/sent-attempts.test.ts > a plain task is sent again once at most
          - packages/engine/test/lost/sent-attempts.test.ts > a plain task that a worker has or may have had is never sent again
          - packages/core/test/policies.test.ts > a plain task is timed from when it became ready, for a day unless its document says otherwise
      - says: [celeriac explain reports]
        tests:
          - packages/engine/test/explain/explain-missing.test.ts > %s
          - packages/engine/test/lost/lost-messages.itest.ts > a task that was purged from RabbitMQ is sent again as the same attempt, and costs no retry
          - packages/engine/test/lost/loss-watch.test.ts > a resend is logged
          - packages/engine/test/explain/explain-task.test.ts > is with a worker that has not begun
      - says: [Every four seconds, The results.]
        tests:
          - packages/engine/test/lost/loss-watch.test.ts > a loss is found within 30 seconds, but resent only once the event queue is read to its end
          - packages/engine/test/lost/loss-watch.test.ts > a stalled attempt is looked for every four seconds
      - says: [The queue., The queue is never empty]
        tests:
          - packages/engine/test/lost/lost-messages.itest.ts > what waits in the queue, or at a worker for its slot, is left alone
          - packages/engine/test/lost/lost-messages.itest.ts > a loss is found in a queue that never runs empty, once it has handed out a later task
          - packages/engine/test/lost/loss-watch.test.ts > in a queue that is never empty, a resend waits until it has been worked through twice
      - says: [The workers., A consumer does not reply]
        tests:
          - packages/engine/test/lost/lost-messages.itest.ts > a consumer that does not answer may hold the task, and a paused worker does not answer in its place
          - packages/engine/test/lost/sent-attempts.test.ts > it takes two misses in a row, and a message that is lost again and again is sent ever more rarely
          - packages/engine/test/lost/sent-attempts.test.ts > nothing is decided while a worker of the queue sends heartbeats but does not answer
      - says: [The Celery worker that ran it]
        tests:
          - packages/engine/test/lost/sent-attempts.test.ts > a stock worker that %s
      - says: [The attempt was lost before]
        tests:
          - packages/engine/test/lost/sent-attempts.test.ts > it takes two misses in a row, and a message that is lost again and again is sent ever more rarely
          - packages/engine/test/lost/sent-attempts.test.ts > the pause after a resend is 30 seconds, and doubles up to an hour
      - says: [A large fleet]
        tests:
          - packages/engine/test/lost/loss-watch.test.ts > %i workers that miss nothing are asked every %i seconds
    advice:
      - Trigger rules decide
      - Stock Celery workers
      - An unread cancel
      - A task outside a DAG
      - A Celery worker in warm shutdown
      - A task that was acknowledged early

  docs/operations/security.md:
    promises:
      - says: [Only the owning team writes]
        tests:
          - apps/scheduler/test/api/every-route-teams.itest.ts > every writing route has an ownership rule, and only routes that record no change go unchecked
          - apps/scheduler/test/api/every-route-teams.itest.ts > %s is closed to other teams, and open to the owner
          - test/e2e/teams.e2e.ts > a team's DAG, schedule, data set and predictions survive whatever another team submits
          - apps/scheduler/test/starts/teams.itest.ts > the store refuses a run's write to another team's model or data set, whatever its document says
          - apps/scheduler/test/starts/teams.itest.ts > a child runs as its own team, and only for the callers that it lists
          - apps/scheduler/test/starts/teams.itest.ts > a token writes for one team, and only while its owner may
      - says: [An admin's approval binds]
        tests:
          - apps/scheduler/test/starts/teams.itest.ts > an admin's approval cannot be edited away or bypassed by an editor
      - says: [A reserved connection or write root]
        tests:
          - test/e2e/teams.e2e.ts > a reserved connection or write root is closed to the runs, waits, previews and checks of another team
          - apps/worker/test/allow-lists.test.ts > a worker gives a connection only to the runs that its lists allow
          - packages/operators/tests/test_allow_lists.py > test_a_cache_hit_needs_the_right_to_the_connection
      - says: ['An editor |']
        tests:
          - packages/operators/tests/test_sql.py > test_a_query_reaches_nothing_else
          - packages/operators/tests/test_sql.py > test_the_settings_hold_without_the_check_of_the_query
      - says: ['An editor, if']
        tests:
          - packages/operators/tests/test_spark_guards.py > test_what_a_document_may_not_say_is_refused
      - says: ['An admin, or the role']
        tests:
          - apps/scheduler/test/runs/python-steps.itest.ts > with the code role %s, new code gets %d
          - apps/scheduler/test/runs/python-steps.itest.ts > an editor runs and edits a DAG as long as its code stays, and the audit log has the code
          - 'apps/scheduler/test/models/model-import.itest.ts > an %s with the scopes %j may run code and rerun an import: %s'
          - packages/operators/tests/test_import_refusals.py > test_a_pickle_is_not_opened_without_the_right_whatever_it_is_called
          - test/layers/layers.test.ts > %s has no means to run the code of a user or to open a model
          - test/layers/layers.test.ts > %s imports only what is below it and declared
      - says: [Built-in algorithms read]
        tests:
          - packages/operators/tests/test_read_file.py > test_no_other_uri_is_read
          - packages/operators/tests/test_s3_files_journey.py > test_only_listed_prefixes_are_reached
          - packages/operators/tests/test_write_file.py > test_writing_is_denied_by_default
          - packages/operators/tests/test_write_file.py > test_nothing_is_written_outside_the_roots
      - says: [Editors can run]
        tests:
          - apps/scheduler/test/runs/python-steps.itest.ts > an editor runs and edits a DAG as long as its code stays, and the audit log has the code
          - apps/scheduler/test/runs/python-steps.itest.ts > the values of a run reach only the params of a step, never its code
          - packages/dag/test/document/python-steps.test.ts > %s takes no value of a run
          - apps/scheduler/test/runs/stored-secrets.itest.ts > an editor cannot give published code another connection
          - apps/scheduler/test/runs/stored-secrets.itest.ts > a document and its files are stored with a warning for each secret, and only editors get those back
      - says: [Every route declares]
        tests:
          - apps/scheduler/test/api/every-route.itest.ts > every operation has a case, and every case an operation
          - apps/scheduler/test/api/every-route.itest.ts > %s needs what it says of a token
          - apps/scheduler/test/api/every-route.itest.ts > %s is open to the roles of the table, and to no others
      - says: [The admin token]
        tests:
          - apps/scheduler/test/api/every-route.itest.ts > %s succeeds with the token
          - apps/scheduler/test/api/every-route.itest.ts > %s needs what it says of a token
          - apps/scheduler/test/admin-token.test.ts > twenty schedulers that start at once agree on one token, which only its owner can read
          - apps/scheduler/test/admin-token.test.ts > a configured token is used as it is and written nowhere
          - apps/scheduler/test/accounts/stored-secrets.itest.ts > after a restart with a new admin token, only the new one is valid
      - says: [Passwords have]
        tests:
          - apps/scheduler/test/accounts/stored-secrets.itest.ts > a password of %i characters gets %i
          - apps/scheduler/test/accounts/stored-secrets.itest.ts > the database holds only hashes of passwords and tokens
          - apps/scheduler/test/accounts/password-hasher.test.ts > the product hashes at the recommended cost
          - apps/scheduler/test/accounts/password-hasher.test.ts > two hashes run at a time, some wait, and more are refused
          - apps/scheduler/test/accounts/accounts.itest.ts > an unknown name, a wrong password and a disabled user are answered alike
          - apps/scheduler/test/accounts/accounts.itest.ts > an unknown name costs a hash as a known one does
          - apps/scheduler/test/accounts/stored-secrets.itest.ts > the password of a disabled user is hashed like any other
      - says: [Single sign-on]
        tests:
          - apps/scheduler/test/accounts/sso.itest.ts > a response works once, and only with the flow that asked for it
          - apps/scheduler/test/accounts/sso.itest.ts > an ID token with another nonce is refused
          - apps/scheduler/test/accounts/stored-secrets.itest.ts > the tokens of the identity provider reach neither the database nor the client
      - says: [Login and API tokens]
        tests:
          - apps/scheduler/test/accounts/stored-secrets.itest.ts > the database holds only hashes of passwords and tokens
          - apps/scheduler/test/accounts/accounts.itest.ts > what ends tokens here is known here at once, and elsewhere within five seconds
          - apps/scheduler/test/accounts/accounts.itest.ts > without the database the configured token passes, and nobody else
          - apps/scheduler/test/http/guarded-stream.test.ts > %s ends the stream
          - packages/workflows/test/live/run-events.test.ts > a second after its beginning, then every 15 s, silence is broken by a heartbeat and a look at the database
          - apps/scheduler/test/http/guarded-stream.test.ts > the right to a stream is checked again after 15 seconds
      - says: [Roles by address]
        tests:
          - apps/scheduler/test/accounts/sso-vendors.test.ts > an address that is %s
      - says: [Prediction tokens]
        tests:
          - apps/scheduler/test/api/every-route.itest.ts > %s is closed to a prediction token, unless it is about the token or its models
          - apps/scheduler/test/accounts/prediction-tokens.itest.ts > a token for one model is refused at %s, also while it is cached
      - says: [Previews need]
        tests:
          - test/e2e/sql-steps.e2e.ts > a token that may not read gets no rows from a preview
          - test/e2e/sql-steps.e2e.ts > the audit log has who previewed which query on which connection, without values
      - says: [A restore revives]
        tests:
          - apps/cli/test/backup/revoke-tokens.itest.ts > a restore keeps the tokens, and says that they work again and how to end them
          - apps/cli/test/backup/revoke-tokens.itest.ts > a restore on a terminal asks
      - says: [Failed logins]
        tests:
          - apps/scheduler/test/accounts/login-throttle.test.ts > after five failures a name waits, twice as long each time, and a minute at most; others do not
          - apps/scheduler/test/accounts/login-throttle.test.ts > an address that tries many names waits too, up to a quarter of an hour; IPv6 counts by network
          - apps/scheduler/test/accounts/accounts.itest.ts > too many wrong passwords are throttled with a time to wait; other users and addresses are not
          - test/deploy/alerts.test.ts > %s has a rule test that fires it and one that keeps it quiet
          - apps/scheduler/test/accounts/stored-secrets.itest.ts > a stored token keeps working while the logins of its user are throttled
          - test/deploy/http-alerts.journey.ts > CeleriacLoginsFailing and the other HTTP alerts fire and stay quiet as their rule tests say
      - says: [The audit log]
        tests:
          - apps/scheduler/test/accounts/stored-secrets.itest.ts > a change is in the audit log when it is answered, and its entry cannot be edited
          - apps/scheduler/test/accounts/accounts.itest.ts > the audit log tells who did what, and neither it nor the log nor an error tells a secret
          - apps/scheduler/test/accounts/accounts.itest.ts > a change whose record cannot be written is done all the same, and the log of the process tells
          - apps/scheduler/test/housekeeping/retention.itest.ts > entries of the audit log go by their own time, over batches
      - says: [The CLI sends]
        tests:
          - apps/cli/test/accounts.test.ts > the admin token of the data directory is sent to this machine, and to where its scheduler says it is
      - says: [Only the routes]
        tests:
          - apps/scheduler/test/api/access.itest.ts > only health and logging in are public, and metrics on this machine
          - apps/scheduler/test/api/access.itest.ts > %s needs a token when it is reached through a proxy
          - 'apps/scheduler/test/accounts/gate.test.ts > a request for metrics from %s with %j needs a token: %s'
          - apps/scheduler/test/api/readiness.test.ts > readiness is public, so it does not repeat the error of the database driver
          - apps/worker/test/http-server.test.ts > metrics are text for Prometheus; other paths do not exist
      - says: [Services listen, 8780 (scheduler), 8781 (worker)]
        tests:
          - test/docs/security.test.ts > by default a %s listens on loopback at %i, and sends a heartbeat every second
          - apps/scheduler/test/api/cors.itest.ts > pages of other origins are told nothing, and those of none are answered as ever
          - apps/scheduler/test/api/cors.itest.ts > nobody is allowed unless a setting says so, and everybody if it says that
      - says: [deploy/compose.yaml puts]
        tests:
          - test/docs/security.test.ts > Compose publishes only the API, Prometheus and Grafana, and only on loopback
          - test/outage/broker-tls.outage.ts > a client connects with %s
      - says: [Give Celeriac its own]
        tests:
          - 'packages/celery/test/serializers/formats.test.ts > pickle is refused: in the settings, for writing, and as a message, naming the setting of the sender'
          - packages/store/test/migrate.itest.ts > the owner of a database migrates and uses it without superuser rights
      - says: [Pass a secret]
        tests:
          - packages/runtime/test/secrets.test.ts > %s can come from a file
      - says:
          [
            'schedulers, Prometheus',
            schedulers and workers,
            schedulers and migrations,
            schedulers only,
            workers that use Spark,
            workers that use those,
            'schedulers, workers',
            programs that read,
          ]
        tests:
          - test/docs/security.test.ts > the guide names every secret variable, and operators inherit none of them
      - says: [Percent-encode]
        tests:
          - packages/runtime/test/url-secrets.test.ts > a password with %s is refused, hidden and explained
      - says: [Operators inherit none]
        tests:
          - test/docs/security.test.ts > the guide names every secret variable, and operators inherit none of them
          - test/docs/security.test.ts > the secrets of Compose stay out of git and the images
          - packages/runtime/test/logger.test.ts > secret fields are hidden, also in nested objects
          - packages/runtime/test/logger.test.ts > the password of a URL is hidden in bound fields and in the message
          - apps/scheduler/test/notifications/notifier.itest.ts > a webhook is signed, waits as long as it is asked to, and comes again with the same id and body
          - test/e2e/connections.e2e.ts > standalone prints no sign-in link into a pipe
      - says: [A worker gives an attempt]
        tests:
          - test/e2e/connections.e2e.ts > an operator gets only the connection that it names, and cannot leak its password
      - says: [Mark tasks and operators]
        tests:
          - test/e2e/secrets.journey.ts > no secret shows in a route, log, metric, trace or notification
          - test/e2e/secrets.journey.ts > only admins see what is sensitive, and only on the routes of the operator
      - says:
          [
            Each service replaces,
            A process knows,
            Its own secret settings,
            Variables whose name,
            The secret parts,
            For an operator with sensitive,
          ]
        tests:
          - test/e2e/secrets.journey.ts > no secret shows in a route, log, metric, trace or notification
          - apps/worker/test/masking.test.ts > a secret that the limit of a line cuts is masked
          - apps/worker/test/masking.test.ts > an operator cannot publish the secrets among its sensitive inputs
          - packages/operators/tests/test_masked_attempts.py > test_a_stock_worker_masks_its_log_and_values
          - packages/operators/tests/test_masked_attempts.py > test_a_job_masks_the_secrets_of_its_cluster
          - packages/operators/tests/test_masking.py > test_a_variable_with_a_doubtful_name_is_secret_only_if_its_value_looks_so
      - says:
          [
            A secret is also masked,
            A default such as,
            Under 8 characters,
            Any other,
            For the connections that,
          ]
        tests:
          - packages/operators/tests/test_masking.py > test_known_secrets_are_masked
          - apps/worker/test/masking.test.ts > a value that holds a known secret is masked, with a warning
      - says: [The data directory]
        tests:
          - apps/cli/test/data-directory.test.ts > a start closes a data directory that was open, with the database, the artifacts and that of the demo
          - apps/cli/test/data-directory.test.ts > a folder with other things in it stays as it is; what is Celeriac’s in it is closed, and the log says so
          - apps/cli/test/data-directory.test.ts > with artifacts %s the data directory (%s), the umask 0007 gives new files the mode %s
          - packages/store/test/pglite-data-dir.itest.ts > the files of an embedded database are its owner’s alone, also those that were open and those made later
          - packages/runtime/test/owner-only.test.ts > a folder that is closed counts as done where that is asked for
      - says: [For a bucket]
        tests:
          - apps/cli/test/data-directory.test.ts > with artifacts %s the data directory (%s), the umask 0007 gives new files the mode %s
      - says: [Spreadsheets run]
        tests:
          - packages/tabular/test/tables/spreadsheet-csv.test.ts > text that a spreadsheet would run or change gets an apostrophe; numbers and other text do not
          - apps/scheduler/test/runs/tables.itest.ts > the format %s writes a formula as %s
      - says: [The images run]
        tests:
          - test/deploy/images.test.ts > the %s image runs without root, says whether it is ready and ends on SIGTERM
          - test/docs/security.test.ts > Compose runs %s read-only and without privileges
          - packages/operators/tests/test_telemetry.py > test_the_telemetry_of_onnx_runtime_is_off_before_a_library_loads
      - says: ['On Linux, a user namespace']
        tests:
          - packages/operators/tests/test_confined.py > test_an_operator_sees_artifacts_and_files_but_no_secrets
          - packages/operators/tests/test_confined.py > test_nothing_is_laid_over_a_folder_that_others_may_enter
          - apps/worker/test/python-command.test.ts > with a data directory the processes are started where its secrets are hidden
          - packages/operators/tests/test_confined.py > test_top_level_files_added_later_stay_hidden_until_a_restart
      - says: [Run less trusted code]
        tests:
          - apps/worker/test/config.test.ts > a worker needs the broker only; the rest has defaults
    advice:
      - Teams prevent accidents
      - Before you open
      - Masking prevents accidents
      - Masking does not reach
      - Anyone who can publish
      - Anyone who can write
      - 5672 (RabbitMQ)
      - 5432 (PostgreSQL)
      - one account
      - several accounts
      - Custom algorithms and Python operators

# Promises that other pages make.
elsewhere:
  - says: [Ownership is neither shown nor enforced until there is a second team]
    tests:
      - apps/scheduler/test/api/every-route-teams.itest.ts > answers name no team until a second one exists, and then everything belongs to the default team
      - apps/scheduler/test/starts/teams.itest.ts > with one team, an editor who weakens an approval is warned
  - says: [A served model answers as the trained one]
    tests:
      - packages/operators/tests/test_served_equals_trained.py > test_every_way_of_scoring_agrees_or_deploy_says_why
      - packages/operators/tests/test_random_chains.py > test_a_chain_answers_as_the_library_does
      - test/e2e/canonical.e2e.ts > models behind random chains answer raw rows as pandas and scikit-learn do
      - test/e2e/credit-serving.journey.ts > 1,000 rows, one by one over HTTP, get the probabilities that scikit-learn gives them
  - says: [The golden numbers hold]
    tests:
      - packages/operators/tests/test_golden_numbers.py > test_standardized_logistic_regression
      - packages/operators/tests/test_golden_numbers.py > test_logistic_regression_on_raw_columns
      - packages/operators/tests/test_golden_numbers.py > test_gbdt
      - packages/operators/tests/test_golden_numbers.py > test_random_forest
      - packages/operators/tests/test_golden_numbers.py > test_wine_quality
      - packages/operators/tests/test_golden_numbers.py > test_iris_logistic_regression
      - packages/operators/tests/test_golden_numbers.py > test_iris_k_means
      - test/e2e/golden-numbers.journey.ts > the golden numbers hold through the platform
  - says: [The table of ways to start a run is true]
    tests:
      - apps/scheduler/test/starts/limits.itest.ts > $limit
      - apps/scheduler/test/starts/events.itest.ts > has the trigger event, names its cause and moves its alias
      - apps/scheduler/test/starts/events.itest.ts > waits for its pool and for the limit of its DAG
      - apps/scheduler/test/starts/events.itest.ts > notifies of its failure
      - apps/scheduler/test/starts/grid.itest.ts > the replacement of a backfill run is a backfill run, and covers it unless it leaves an operator out
      - apps/scheduler/test/starts/children.itest.ts > nested children get their items, and the overall limits do not hold them
  - says: [The main journeys through the console work]
    tests:
      - test/e2e/console/editor-building.journey.ts > a DAG is built with the mouse, published and run
      - test/e2e/console/tutorial.journey.ts > the tutorial leads to a served model without a finding, and names only controls on its way
      - test/e2e/console/runs.journey.ts > a run is followed on its graph to its end; then its log, rows and charts are there
      - test/e2e/console/runs.journey.ts > what failed is a click away with its error and log, and is run again from there
      - test/e2e/console/runs.journey.ts > markup in logs, names, columns and cells stays text
      - test/e2e/console/models.journey.ts > a model is trained by the form, promoted, and answers for a row
      - test/e2e/console/models.journey.ts > an upload from the browser shows the errors of a bad file, and stores a good one
      - test/e2e/console/dag-page.journey.ts > the 16 failed days among 54 are found and rerun in three clicks
      - test/e2e/console/tasks-page.journey.ts > a failed Python task is found, its traceback is read, and its retry succeeds
  - says: [The AMQP heartbeat thread keeps the connection of a busy worker]
    tests:
      - test/e2e/task-faults.e2e.ts > busy handlers and stray errors cost neither the worker nor its other tasks
  - says: [The table of trigger rules is true]
    tests:
      - 'packages/core/test/policies.test.ts > %s over %j: %s'
      - test/simulation/test/trigger-oracle.prop.test.ts > two readings of the trigger rules, core and the oracle of the simulation, agree on every verdict
      - packages/core/test/joins.test.ts > always starts with the run, and one_failed with the first failure, which still fails the run
      - packages/core/test/joins.test.ts > one_failed is skipped when nothing has failed
      - packages/core/test/ending.test.ts > a finally operator runs after a cancel, with its retries, and the run ends as cancelled
      - packages/core/test/ending.test.ts > a run that times out cleans up and fails, and its rerun has the whole time again
  - says: [A rerun repeats what it is asked to and keeps the rest]
    tests:
      - packages/core/test/advance.test.ts > a rerun of what failed keeps the successes, counts attempts on and ends in success
      - packages/core/test/advance.test.ts > a rerun from an operator takes what is downstream of it, unless only that one is asked for
      - apps/scheduler/test/runs/runs.itest.ts > a finished run cannot be cancelled, a running one not rerun
      - apps/scheduler/test/runs/runs.itest.ts > a rerun starts from what failed, or from an operator
      - packages/core/test/fan-out.test.ts > a failed item lets the others finish, and a rerun repeats only that item
