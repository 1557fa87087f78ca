"""Three nodes of Kafka that are brokers and controllers, so that any of them may die."""

import pathlib
import re
import subprocess

from tests.support.ports import free_port_range
from tests.support.program_runs import wait_until
from tests.system.kafka.kafka_cluster import java_command, kafka_script

CLUSTER_ID = "c2xpcHN0cmVhbS1xdW9ydQ"


class KafkaQuorum:
    def __init__(self, directory):
        self.directory = pathlib.Path(directory)
        self.directory.mkdir()
        port = free_port_range(6)
        self.addresses = {node: f"127.0.0.1:{port + node - 1}" for node in (1, 2, 3)}
        self.controllers = {node: f"127.0.0.1:{port + node + 2}" for node in (1, 2, 3)}
        self._classpath = kafka_script("classpath").strip()
        self._nodes = {}

    @property
    def bootstrap(self):
        return ",".join(self.addresses.values())

    def start(self):
        for node in self.addresses:
            self._write_properties(node)
            self._run("kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", self._properties(node)).check_returncode()
            self._start_node(node)
        wait_until(lambda: self.active_controller() is not None, "an active controller")

    def _start_node(self, node):
        log = open(self.directory / f"{node}.log", "ab")
        self._nodes[node] = subprocess.Popen(java_command(self._classpath, "kafka.Kafka", self._properties(node)),
                                             stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        log.close()

    def kill(self, node):
        self._nodes[node].kill()
        self._nodes[node].wait()

    def active_controller(self):
        alive = ",".join(self.addresses[node] for node, process in self._nodes.items() if process.poll() is None)
        status = self._run("org.apache.kafka.tools.MetadataQuorumCommand", "--bootstrap-server", alive, "describe", "--status").stdout
        found = re.search(r"LeaderId:\s+(\d+)", status)
        return int(found[1]) if found else None

    def close(self):
        for process in self._nodes.values():
            process.kill()
            process.wait()

    def _properties(self, node):
        return self.directory / f"{node}.properties"

    def _write_properties(self, node):
        voters = ",".join(f"{voter}@{address}" for voter, address in self.controllers.items())
        self._properties(node).write_text(f"""process.roles=broker,controller
node.id={node}
controller.quorum.voters={voters}
listeners=PLAINTEXT://{self.addresses[node]},CONTROLLER://{self.controllers[node]}
advertised.listeners=PLAINTEXT://{self.addresses[node]}
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
log.dirs={self.directory / f"data{node}"}
offsets.topic.num.partitions=1
""")

    def _run(self, *arguments):
        return subprocess.run(java_command(self._classpath, *arguments), stdin=subprocess.DEVNULL, capture_output=True, text=True)
