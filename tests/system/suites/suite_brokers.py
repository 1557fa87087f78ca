"""Starts the brokers that a suite expects: processes of `slipstream lead`, or Kafka's."""

from __future__ import annotations

import dataclasses
import json
import pathlib
import subprocess
from collections.abc import Mapping

from tests.support.program_runs import Lead, Slipstream
from tests.system.kafka.kafka_cluster import kafka_script

KAFKA_CONTROLLER_PORT = 9000


@dataclasses.dataclass(frozen=True)
class Brokers:
    ports: tuple[int, ...] = (9092,)  # where clients reach brokers 1, 2, ... on localhost
    lead_ids: tuple[int, ...] = ()  # instead of 1, 2, ...; 1 is the controller. Kafka's brokers keep their ids.
    behind_proxies: bool = False  # proxies have these ports
    auto_create: bool = True
    properties: Mapping[str, str] = dataclasses.field(default_factory=dict)
    # Further ports, by security protocol. Broker 1 listens there. A `lead` in a cluster has one listener, so there another process gets
    # these ports, with other topics.
    secured: Mapping[str, int] = dataclasses.field(default_factory=dict)
    users: Mapping[str, str] = dataclasses.field(default_factory=dict)  # passwords by name

    def listen_address(self, port: int) -> str:
        return f"127.0.0.1:{port - 10000 if self.behind_proxies else port}"

    def start(self, work: pathlib.Path, is_kafka: bool) -> None:
        """Returns once all brokers serve. They end with this process."""
        if self.secured:
            make_certificate(work)
        if is_kafka:
            self.start_kafka(work)
        else:
            self.start_leads(work)

    def start_leads(self, work: pathlib.Path) -> None:
        auto_create = ["--auto-create"] * self.auto_create
        ports = dict(zip(self.lead_ids or range(1, len(self.ports) + 1), self.ports))
        if len(ports) == 1:
            self.start_lead(work, {"PLAINTEXT": ports[1], **self.secured}, auto_create)
            return
        leads = {}
        for broker, port in {1: ports[1], **ports}.items():  # the controller first
            role = ["--controller", *auto_create] if broker == 1 else ["--join", self.listen_address(ports[1]), "--broker-id", str(broker)]
            lead = leads[broker] = self.start_lead(work, {"PLAINTEXT": port}, role)
            (work / f"lead{broker}.json").write_text(json.dumps({"pid": lead.process.pid, "port": port, "command": lead.args}))  # for docker
        for broker in ports:  # a topic needs three of them
            leads[1].wait_for_output(f"broker {broker} is alive")
        if self.secured:
            self.start_lead(work, self.secured, auto_create)

    def start_lead(self, work: pathlib.Path, ports: Mapping[str, int], flags: list[str]) -> Slipstream:
        """`ports`: by security protocol."""
        settings = {"num.network.threads": "4", **self.properties}
        if any("SSL" in protocol for protocol in ports):
            settings["ssl.keystore.location"] = str(work / "server.pem")
        if any("SASL" in protocol for protocol in ports):
            settings |= {"sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", "sasl.jaas.config": self.jaas_config()}
        name = f"lead-{min(ports.values())}"
        (work / f"{name}.properties").write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        return Lead(work, work / name, "--config", work / f"{name}.properties", *flags,
                    "--advertise", ",".join(f"localhost:{port}" for port in ports.values()),
                    listen=",".join(f"{protocol}://{self.listen_address(port)}" for protocol, port in ports.items()))

    def start_kafka(self, work: pathlib.Path) -> None:
        for broker, port in enumerate(self.ports, 1):
            secured = self.secured if broker == 1 else {}
            listeners = [f"PLAINTEXT://{self.listen_address(port)}", *(f"{name}://127.0.0.1:{at}" for name, at in secured.items())]
            advertised = [f"{name}://localhost:{at}" for name, at in {"PLAINTEXT": port, **secured}.items()]
            settings = {
                "listeners": ",".join(listeners + [f"CONTROLLER://127.0.0.1:{KAFKA_CONTROLLER_PORT}"] * (broker == 1)),
                "advertised.listeners": ",".join(advertised),
                "listener.security.protocol.map": ",".join(["CONTROLLER:PLAINTEXT", *(f"{name}:{name}" for name in ("PLAINTEXT", *secured))]),
                "auto.create.topics.enable": str(self.auto_create).lower(),
                "default.replication.factor": str(min(len(self.ports), 3)),  # as with `lead`
                **self.properties,
            }
            for name in secured:
                if "SSL" in name:
                    settings |= {"ssl.keystore.type": "PEM", "ssl.keystore.location": str(work / "server.pem")}
                if "SASL" in name:  # only PLAIN: Kafka takes no SCRAM users from a file
                    settings |= {"sasl.enabled.mechanisms": "PLAIN", f"listener.name.{name.lower()}.plain.sasl.jaas.config": self.jaas_config()}
            command = ["start", work / "kafka", KAFKA_CONTROLLER_PORT] if broker == 1 else ["add", work / "kafka"]
            # The second compiler would take the cores from the tests.
            kafka_script(*command, *["--java-option", "-XX:TieredStopAtLevel=1"] * (broker == 1), *property_flags(settings))

    def jaas_config(self) -> str:
        users = " ".join(f'user_{name}="{password}"' for name, password in self.users.items())
        return f"org.apache.kafka.common.security.plain.PlainLoginModule required {users};"


def property_flags(properties: Mapping[str, str]) -> list[str]:
    return [word for key, value in properties.items() for word in ("--property", f"{key}={value}")]


def make_certificate(work: pathlib.Path) -> None:
    """Writes server.pem, with key and certificate. Clients get the same under the names that aiokafka's tests use."""
    key, certificate = work / "client.key", work / "client.crt"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=localhost", "-keyout", key,
                    "-out", certificate], check=True, capture_output=True)
    (work / "ca.crt").write_text(certificate.read_text())
    (work / "server.pem").write_text(key.read_text() + certificate.read_text())
