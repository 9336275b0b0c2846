"""A Ray head inside namespaces that have nothing but loopback: `python ray_head.py DIRECTORY CPUS GPUS STORE_PORT`.

Its dashboard is reached through DIRECTORY/dashboard.sock, and STORE_PORT, unless empty, leads to DIRECTORY/store.sock.
This program is process 1 of its namespace, so all of Ray ends with it, and it ends when its standard input is closed.
"""

import asyncio
import contextlib
import os
import socket
import subprocess
import sys
import threading
from functools import partial
from pathlib import Path

DASHBOARD_PORT = 8265


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while chunk := await reader.read(65_536):
            writer.write(chunk)
            await writer.drain()


async def bridge(
    connect, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
) -> None:
    with contextlib.closing(writer), contextlib.suppress(OSError):
        answers, requests = await connect()
        await asyncio.gather(copy(reader, requests), copy(answers, writer))


async def serve(directory: Path, store_port: str) -> None:
    if store_port:
        to_store = partial(
            bridge, partial(asyncio.open_unix_connection, directory / "store.sock")
        )
        await asyncio.start_server(to_store, "127.0.0.1", int(store_port))
    to_dashboard = partial(
        bridge, partial(asyncio.open_connection, "127.0.0.1", DASHBOARD_PORT)
    )
    await (
        await asyncio.start_unix_server(to_dashboard, directory / "dashboard.sock")
    ).serve_forever()


def end_with_input() -> None:
    sys.stdin.read()
    os._exit(0)


def main(directory: Path, cpus: str, gpus: str, store_port: str) -> None:
    if os.getpid() != 1 or subprocess.check_output(["ip", "-o", "address"]).strip():
        sys.exit(
            f"Ray listens on every interface, so it needs namespaces of its own; found {socket.if_nameindex()}"
        )
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    # Without this file Ray asks the metadata services of clouds where it runs, even with usage statistics off.
    (directory / "ray_bootstrap_config.yaml").write_text("{}")
    os.environ.update(
        HOME=str(directory),
        TMPDIR=str(directory),
        PATH=f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        RAY_USAGE_STATS_ENABLED="0",
        # Ray would still report that they are off. This is no address, so nothing is sent.
        RAY_USAGE_STATS_REPORT_URL="nowhere",
        # On Linux too this makes Ray take loopback for its address and look for no route to the outside.
        RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER="0",
        AUTOSCALER_UPDATE_INTERVAL_S="1",
        # A busy machine is not a dead one.
        RAY_health_check_failure_threshold="100",
        RAY_raylet_start_wait_time_s="300",
        RAY_agent_register_timeout_ms="300000",
        RAY_DASHBOARD_SUBPROCESS_MODULE_WAIT_READY_TIMEOUT="300",
        RAY_memory_monitor_refresh_ms="0",
    )
    options = [
        f"--num-cpus={cpus}",
        f"--num-gpus={gpus}",
        f"--temp-dir={directory}",
        f"--dashboard-port={DASHBOARD_PORT}",
    ]
    options += [
        "--head",
        "--block",
        "--disable-usage-stats",
        "--object-store-memory=80000000",
    ]
    ray = subprocess.Popen(
        [sys.executable, "-m", "ray.scripts.scripts", "start", *options],
        stdin=subprocess.DEVNULL,
    )
    threading.Thread(target=end_with_input, daemon=True).start()
    threading.Thread(
        target=asyncio.run, args=[serve(directory, store_port)], daemon=True
    ).start()
    while os.wait()[0] != ray.pid:  # Process 1 reaps the orphans.
        pass
    os._exit(1)


if __name__ == "__main__":
    main(Path(sys.argv[1]), *sys.argv[2:])
