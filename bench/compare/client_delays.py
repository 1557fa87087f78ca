"""How long another client waits for its responses meanwhile. A process of its own, so that it does not wait for the comparison's thread."""

import contextlib
import select
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence

from tests.support.api_keys import METADATA
from tests.support.kafka_wire import WireClient, array, request, string
from tests.support.program_runs import ROOT

PAUSE_SECONDS = 0.002  # between two requests


class ClientDelays:
    """Asks a broker for the metadata of one topic, again and again. `login`: user and password, if the broker wants them."""

    def __init__(self, address: str, topic: str, login: Sequence[str]) -> None:
        self.process = subprocess.Popen([sys.executable, "-B", "-m", __name__, address, topic, *login], cwd=ROOT, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True)
        assert self.process.stdout
        self.process.stdout.readline()  # it is connected

    def stop(self) -> float:
        """Returns the 99th percentile in seconds."""
        output, _ = self.process.communicate("")
        if self.process.returncode != 0:
            raise AssertionError("the other client has lost its connection")
        delays = sorted(map(float, output.split()))
        return delays[len(delays) * 99 // 100]


@contextlib.contextmanager
def another_client(address: str, topic: str, login: Sequence[str]) -> Iterator[ClientDelays]:
    delays = ClientDelays(address, topic, login)
    with delays.process:
        try:
            yield delays
        finally:
            delays.process.kill()


def main() -> None:
    address, topic, *login = sys.argv[1:]
    delays = []
    with WireClient(address, 30) as client:
        if login:
            client.log_in(*login)
        print("connected", flush=True)
        while not select.select([sys.stdin], [], [], PAUSE_SECONDS)[0]:  # until its end
            begin = time.perf_counter()
            if client.call(request(METADATA, 1, array([string(topic)]))) is None:
                sys.exit("closed")
            delays.append(time.perf_counter() - begin)
    print(*delays)


if __name__ == "__main__":
    main()
