"""Real MirrorMaker 2, beside which `slipstream mirror` is tested and measured."""

import json
import pathlib
import subprocess

from tests.support.program_runs import ROOT
from tests.system.kafka.kafka_cluster import fetched_jars, kafka_script

HERE = pathlib.Path(__file__).resolve().parent
VERSION = "4.3.2"


def mirror_maker_classpath() -> str:
    """Fetches MirrorMaker 2 once. Kafka's own jars behind it write the log."""
    kafka = kafka_script("classpath").strip()
    return f"{fetched_jars('mirror-maker', VERSION)}:{kafka}"


def java_command(*options: str) -> list[str]:
    return ["java", f"-Dlog4j2.configurationFile={ROOT}/scripts/kafka-log4j2.xml", "-cp", mirror_maker_classpath(), *options]


class MirrorMaker:
    """A JVM that runs MirrorMaker 2 with one file after the other."""

    def __init__(self, log: pathlib.Path) -> None:
        self._log = open(log, "ab")
        self._process = subprocess.Popen([*java_command("-Xmx1g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dkafka.log.level=WARN"),
                                          str(HERE / "MirrorMakerDriver.java")],
                                         stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self._log, text=True, bufsize=1)

    def _call(self, command: str, **arguments: object) -> object:
        assert self._process.stdin and self._process.stdout
        self._process.stdin.write(json.dumps({"do": command, **arguments}) + "\n")
        line = self._process.stdout.readline()
        answer = json.loads(line) if line else {"error": "the JVM ended"}
        if "error" in answer:
            raise RuntimeError(f"{command} {arguments}: {answer['error']}; log: {self._log.name}")
        return answer["ok"]

    def start(self, file: pathlib.Path) -> None:
        self._call("start", file=str(file))

    def stop(self) -> None:
        self._call("stop")

    def contents(self, cluster: str) -> object:
        """{"topics": {NAME: {"records": [END OFFSET], "settings": {}}}, "groups": {NAME: {PARTITION: OFFSET}}}; None: ask again."""
        return self._call("contents", cluster=cluster)

    def clear(self, cluster: str, topics: str = ".*") -> None:
        """Deletes the topics that the pattern matches and, once there are none, all groups."""
        self._call("clear", cluster=cluster, topics=topics)

    def close(self) -> None:
        self._process.kill()
        self._process.wait()
        for stream in (self._process.stdin, self._process.stdout, self._log):
            if stream:
                stream.close()
