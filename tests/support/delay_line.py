"""A network with long round trips, in a network namespace of its own. Needs root, `ip` and a C++ compiler.

    with delay_line(directory) as line:
        line.set_round_trip(2, milliseconds=80)
        ...  # a server that listens on 127.0.0.1 is now reached at far_address(2) too

IP packets are delayed, so socket buffers and TCP's windows limit a connection as they do between regions. At first the line loses no packet
and has no limit on its rate. The congestion control is Reno, which then leaves the limit to the windows.
"""

import contextlib
import ctypes
import hashlib
import mmap
import os
import pathlib
import shutil
import subprocess
from collections.abc import Iterator

SOURCES = pathlib.Path(__file__).resolve().parent / "far_network"
DEVICE = "far"
ROUTE = f"127.80.0.0/28 dev {DEVICE} src 127.0.0.1"  # to each far_address()
CLONE_NEWNET = 0x40000000
HOSTS, PORTS = 16, 65536  # as in struct Shared of delay_line.cc


def far_address(host: int) -> str:
    """Returns the address of a host from 1 to 14."""
    return f"127.80.0.{host}"


def what_is_missing() -> str:
    """Returns why this process cannot have a delay line, or "" if it can."""
    if missing := [name for name in ("ip", "unshare", "c++") if not shutil.which(name)]:
        return f"the program {missing[0]} is missing"
    if not os.access("/dev/net/tun", os.R_OK | os.W_OK):
        return "no permission to use /dev/net/tun"
    if subprocess.run(["unshare", "--net", "test", "-w", "/proc/sys/net/ipv4/tcp_no_metrics_save"], capture_output=True).returncode:
        return "no permission to set up a network namespace"
    return ""


def small_buffers_environment() -> dict[str, str]:
    """Returns the variables with which a program gets socket buffers of at most 208 KiB when it asks for more."""
    return {"LD_PRELOAD": str(_compiled("small_buffers", "-shared", "-fPIC"))}


def _compiled(name: str, *flags: str) -> pathlib.Path:
    """Compiles each version of the source once."""
    source = SOURCES / f"{name}.cc"
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache")) / "slipstream"
    result = cache / f"{name}-{hashlib.sha256(source.read_bytes()).hexdigest()[:16]}"
    if not result.exists():
        cache.mkdir(parents=True, exist_ok=True)
        part = result.with_name(f"{result.name}.{os.getpid()}")
        subprocess.run(["c++", "-std=c++20", "-O2", *flags, "-o", str(part), str(source)], check=True)
        part.rename(result)
    return result


class DelayLine:
    """Sets the delays, and counts the bytes of TCP payload that have crossed the line, by port."""

    def __init__(self, shared: mmap.mmap) -> None:
        numbers = memoryview(shared).cast("Q")
        self._one_way_us, self._rates, self._lost_per_million = (numbers[first:first + HOSTS] for first in range(0, 3 * HOSTS, HOSTS))
        self._sent, self._received = numbers[-2 * PORTS:-PORTS], numbers[-PORTS:]

    def set_round_trip(self, host: int, milliseconds: float) -> None:
        """Applies to open connections too. All hosts start with 0."""
        self._one_way_us[host] = round(milliseconds * 1000 / 2)

    def set_rate(self, host: int, bytes_per_second: float) -> None:
        """Limits the sum of both directions. 0: no limit."""
        self._rates[host] = round(bytes_per_second)

    def set_loss(self, host: int, share: float) -> None:
        """Loses this share of the segments in both directions, each with the rest of its burst of up to 64 KiB. 1: the host is silent."""
        self._lost_per_million[host] = round(share * 1_000_000)

    def set_congestion_control(self, name: str) -> None:
        """Applies to new connections with all hosts."""
        subprocess.run(["ip", "route", "replace", *ROUTE.split(), "congctl", name], check=True)

    def sent_from(self, port: int) -> int:
        return self._sent[port]

    def received_at(self, port: int) -> int:
        return self._received[port]


class ProcessTraffic:
    """Counts what one process sends and receives over the line, from the time when a call first finds each of its sockets."""

    def __init__(self, line: DelayLine, pid: int) -> None:
        self._line, self._process = line, pathlib.Path(f"/proc/{pid}")
        self._sockets: set[str] = set()
        self._before: dict[int, tuple[int, int]] = {}  # sent and received bytes, by port

    def sent(self) -> int:
        self._find_ports()
        return sum(self._line.sent_from(port) - before for port, (before, _) in self._before.items())

    def received(self) -> int:
        self._find_ports()
        return sum(self._line.received_at(port) - before for port, (_, before) in self._before.items())

    def _find_ports(self) -> None:
        sockets = set()
        for descriptor in os.scandir(self._process / "fd"):
            with contextlib.suppress(FileNotFoundError):  # closed meanwhile
                if (target := os.readlink(descriptor)).startswith("socket:"):
                    sockets.add(target.removeprefix("socket:[").removesuffix("]"))
        if sockets <= self._sockets:
            return
        self._sockets |= sockets
        for table in self._process.glob("net/tcp*"):
            for fields in map(str.split, table.read_text().splitlines()[1:]):
                if fields[9] in sockets:
                    port = int(fields[1].rpartition(":")[2], 16)
                    self._before.setdefault(port, (self._line.sent_from(port), self._line.received_at(port)))


@contextlib.contextmanager
def _new_network_namespace() -> Iterator[None]:
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net") as outside:
        if libc.unshare(CLONE_NEWNET):
            raise OSError(ctypes.get_errno(), "cannot create a network namespace")
        try:
            yield
        finally:
            if libc.setns(outside.fileno(), CLONE_NEWNET):
                raise OSError(ctypes.get_errno(), "cannot leave the network namespace")


def _set_up_routes() -> None:
    settings = pathlib.Path("/proc/sys/net/ipv4")  # of this namespace only
    (settings / "conf" / DEVICE / "route_localnet").write_text("1")
    (settings / "tcp_no_metrics_save").write_text("1")  # a connection learns nothing from those before it
    commands = ["link set lo up",
                "address flush dev lo to 127.0.0.0/8",  # lo would take the far addresses too
                "address add 127.0.0.1/32 dev lo",
                f"link set {DEVICE} txqueuelen 30000 up",
                f"route add {ROUTE} congctl reno"]
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


@contextlib.contextmanager
def delay_line(directory: pathlib.Path) -> Iterator[DelayLine]:
    """Moves the calling thread into a new network namespace with the line, and back at the end of the block.

    Sockets, threads and processes that it creates meanwhile are in that namespace, and reach nothing outside."""
    program, path = _compiled("delay_line"), directory / "delay-line"
    path.write_bytes(bytes(8 * (3 * HOSTS + 2 * PORTS)))
    with open(path, "r+b") as file:
        line = DelayLine(mmap.mmap(file.fileno(), 0))
    # A session of its own keeps Ctrl-C away: the line must last until its users have ended.
    with (_new_network_namespace(),
          subprocess.Popen([program, DEVICE, path], stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True) as process):
        if not process.stdout or not process.stdout.readline():
            raise RuntimeError("the delay line does not start; see its message above")
        with contextlib.suppress(PermissionError):
            os.setpriority(os.PRIO_PROCESS, process.pid, -15)  # waiting for a core would add to the delay
        _set_up_routes()
        yield line
