"""Clients of three libraries that keep running through errors, and see host names of their own.

One process runs many clients of one library. Each line of its input and output begins with the name of a client:

    input    NAME ROLE ADDRESS TOPIC RESET    the first line of a client. RESET is a value of auto.offset.reset, or "default"
             NAME send VALUE, NAME begin VALUE, NAME commit VALUE    a commit that fails is followed by an abort
    output   NAME read VALUE, NAME confirmed VALUE, NAME committed VALUE, NAME error TEXT

Producers have the ROLE "plain", "idempotent" or "transactional". Consumers are "assigned" a partition, or are members of the group NAME
with the protocol "classic" or "consumer".
"""

import collections
import functools
import pathlib
import socket
import subprocess
import threading

from tests.system.kafka.kafka_cluster import HERE, compiled_classes, java_command, kafka_script

LIBRARIES = ("Java", "librdkafka", "franz-go")


@functools.cache
def clients_home():
    return pathlib.Path(subprocess.run([HERE / "clients" / "install"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip())


@functools.cache
def command_of(library):
    if library == "Java":
        jars = kafka_script("--version", "4.4.0", "classpath").strip()
        return [*java_command(jars)[:-1], f"{jars}:{compiled_classes(jars, ['LastingClients'])}", "LastingClients"]
    home = clients_home()
    return [f"{home}/franz", "lasting"] if library == "franz-go" else [f"{home}/bin/python", HERE / "clients" / "lasting_confluent.py"]


class HostName:
    """One name that only the programs under `prefix` know. They run in a mount namespace of their own, and ask no name server."""

    def __init__(self, directory, name, address):
        self._name, self._hosts = name, directory / "hosts"
        self._hosts.touch()
        self.point_to(address)
        (directory / "nsswitch.conf").write_text("hosts: files\n")
        mounts = 'mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/nsswitch.conf" /etc/nsswitch.conf && exec "$@"'
        self.prefix = ["unshare", "--map-root-user", "--mount", "--propagation", "private", "sh", "-c", mounts, directory]

    def point_to(self, address):
        """Overwrites the file, so that the mount stays and no reader finds it empty."""
        with open(self._hosts, "r+") as hosts:
            hosts.write(f"{address:15} {self._name}\n127.0.0.1 localhost {socket.gethostname()}\n")


class LastingClients:
    def __init__(self, library, host_name, log):
        self._said = collections.defaultdict(list)
        with open(log, "ab") as stderr:
            self._process = subprocess.Popen([*host_name.prefix, *command_of(library)], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                             stderr=stderr, text=True, bufsize=1)
        self._listener = threading.Thread(target=self._listen, daemon=True)
        self._listener.start()

    def _listen(self):
        for line in self._process.stdout:
            if line.endswith("\n"):
                name, event, text = line[:-1].split(" ", 2)
                self._said[name, event].append(text)

    def tell(self, *words):
        print(*words, file=self._process.stdin)

    def said(self, name, event):
        return list(self._said[name, event])

    @property
    def running(self):
        return self._process.poll() is None

    def kill(self):
        self._process.kill()
        self._process.wait()
        self._listener.join()
        self._process.stdin.close()
        self._process.stdout.close()
