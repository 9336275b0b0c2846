"""The chain benchmark on Temporal's development server: a workflow runs one activity after the other.

python chain_temporal.py TEMPORAL_PROGRAM FOLDER

The server listens on the loopback interface and keeps its history in an SQLite file in FOLDER. For each line
`{"steps": N}` of the input, it runs a chain and prints its seconds.
"""

import asyncio
import json
import logging
import os
import sys
import time
import uuid
from datetime import timedelta

from temporalio import activity, workflow
from temporalio.testing import WorkflowEnvironment
from temporalio.worker import UnsandboxedWorkflowRunner, Worker

log = logging.getLogger("chain")


@activity.defn
async def step(number: int) -> int:
    log.info("step %d", number)
    return number + 1


@workflow.defn
class Chain:
    @workflow.run
    async def run(self, steps: int) -> int:
        number = 0
        for _ in range(steps):
            number = await workflow.execute_activity(
                step, number, start_to_close_timeout=timedelta(minutes=1)
            )
        return number


async def time_chains(program: str, folder: str) -> None:
    # The server prints a banner, which must not end up among the answers.
    answers = os.fdopen(os.dup(1), "w")
    os.dup2(2, 1)
    server = await WorkflowEnvironment.start_local(
        dev_server_existing_path=program,
        dev_server_database_filename=f"{folder}/temporal.db",
        dev_server_log_level="never",
        dev_server_extra_args=[
            "--dynamic-config-value",
            "frontend.enableServerVersionCheck=false",
        ],
        ip="127.0.0.1",
        ui=False,
    )
    runner = (
        UnsandboxedWorkflowRunner()
    )  # The sandbox would import this file again for every chain.
    async with (
        server,
        Worker(
            server.client,
            task_queue="steps",
            workflows=[Chain],
            activities=[step],
            workflow_runner=runner,
        ),
    ):
        while line := await asyncio.to_thread(sys.stdin.readline):
            steps = json.loads(line)["steps"]
            started = time.perf_counter()
            if (
                await server.client.execute_workflow(
                    Chain.run, steps, id=str(uuid.uuid4()), task_queue="steps"
                )
                != steps
            ):
                raise RuntimeError("a step was lost")
            print(time.perf_counter() - started, file=answers, flush=True)


if __name__ == "__main__":
    program, folder = sys.argv[1:]
    os.environ["TEMPORAL_VERSION_CHECK_DISABLED"] = (
        "true"  # The server would report to its makers.
    )
    log.addHandler(logging.FileHandler(f"{folder}/temporal.log"))
    log.setLevel(logging.INFO)
    log.propagate = False
    asyncio.run(time_chains(program, folder))
