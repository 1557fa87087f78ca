"""The Helm chart, installed into a real control plane. The pods that it creates run here, against real Kafka. See scripts/test --long chart."""

import json
import pathlib
import re
import shutil
import textwrap
import urllib.request

from tests.packaging.chart.control_plane import ControlPlane
from tests.packaging.chart.pod_root import make_root, write_volumes
from tests.support.ports import free_port_range
from tests.support.probes import probe
from tests.support.program_runs import EXIT_DONE, make_certificates, wait_until
from tests.system.kafka.harness import KafkaTestCase
from tests.tools.backup import s3_server

TESTS = pathlib.Path(__file__).resolve().parents[2]
CHART = TESTS.parent / "packaging" / "helm" / "slipstream"
GUIDE = TESTS.parent / "docs" / "guides" / "run-in-kubernetes.md"
LEAST = {"image": {"repository": "r"}, "source": {"bootstrapServers": "a:1"}, "target": {"bootstrapServers": "b:1"}}
KINDS = ("deployment", "configmap", "service", "serviceaccount")


class ChartTest(KafkaTestCase):
    @classmethod
    def set_up_topics(cls):
        cls.driver.create_topic("orders", [[1]] * 4)
        cls.driver.produce("orders", 1000)
        cls.target = cls.running_cluster("target", 1, ())
        cls.kubernetes = cls.enterClassContext(ControlPlane(cls.work / "kubernetes"))
        cls.kubernetes.start()
        cls.kubernetes.define_kinds("monitoring.coreos.com", "ServiceMonitor", "PrometheusRule")

    def helm_install(self, name, values, check=True):
        return self.kubernetes.call("helm", "install", name, CHART, "--values=-", text=values, check=check)

    def install(self, name, pods=1, **values):
        """Returns the pods that the controllers create."""
        common = {"image": {"repository": "registry.example/slipstream"}, "http": {"host": "127.0.0.1", "port": free_port_range(1)}}
        self.helm_install(name, json.dumps(common | values))
        return self.pods_of(name, pods)

    def pods_of(self, name, count):
        def pods():
            found = self.kubernetes.get("pods", f"--selector=app.kubernetes.io/instance={name}")["items"]
            return found if len(found) == count else None

        return wait_until(pods, lambda: self.kubernetes.call("kubectl", "get", "events").stdout, 120, 1)

    def store_secret(self, name, **texts):
        self.kubernetes.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": texts})

    def run_pod(self, pod, *more):
        prefix = make_root(self.work / pod["metadata"]["name"], pod, self.kubernetes)
        run = self.start(*pod["spec"]["containers"][0]["args"], *more, prefix=prefix, command="/slipstream")
        self.addCleanup(run.kill)
        return run

    @staticmethod
    def address_of(pod):
        return f"127.0.0.1:{pod['spec']['containers'][0]['ports'][0]['containerPort']}"

    def expect_probes(self, run, pod, live, ready):
        container = pod["spec"]["containers"][0]
        paths = [container[kind]["httpGet"]["path"] for kind in ("livenessProbe", "readinessProbe")]
        self.wait_while_running(run, lambda: [probe(self.address_of(pod), path) for path in paths] == [live, ready], f"{live} and {ready}", 0.2)

    @staticmethod
    def status(address):
        with urllib.request.urlopen(f"http://{address}/status", timeout=30) as response:
            return json.load(response)

    def test_two_mirrors_share_the_partitions(self):
        first, second = self.install("mirror", 2, source={"bootstrapServers": self.cluster.bootstrap},
                                     target={"bootstrapServers": self.target.bootstrap}, topics=["ord.*"],
                                     mirror={"replicas": 2, "keepTopicNames": True},
                                     monitoring={"serviceMonitor": True, "alerts": True, "dashboard": True})
        addresses = [self.address_of(first), f"127.0.0.1:{free_port_range(1)}"]  # here both pods have the same IP address
        runs = [self.run_pod(first), self.run_pod(second, "--http", addresses[1])]
        self.expect_probes(runs[0], first, 200, 200)
        self.wait_while_running(runs[1], lambda: probe(addresses[1], "/readyz") == 200, "being ready", 0.2)
        self.wait_while_running(runs[0], lambda: [self.status(each)["caught_up"] for each in addresses] == [2, 2], "half of the partitions", 0.5)
        self.check(EXIT_DONE, "verify", f"kafka://{self.cluster.bootstrap}/orders", f"kafka://{self.target.bootstrap}/orders", "--records")
        [endpoint] = self.kubernetes.get("servicemonitor", "mirror")["spec"]["endpoints"]
        self.assertEqual([port["name"] for port in self.kubernetes.get("service", "mirror")["spec"]["ports"]], [endpoint["port"]])
        self.assertEqual(probe(addresses[0], endpoint["path"]), 200)
        alerts = [rule["alert"] for group in self.kubernetes.get("prometheusrule", "mirror")["spec"]["groups"] for rule in group["rules"]]
        self.assertEqual(len(alerts), sum(file.read_text().count("- alert:") for file in (CHART / "files").glob("*-rules.yml")))
        self.assertEqual(json.loads(self.kubernetes.get("configmap", "mirror-dashboard")["data"]["slipstream.json"])["uid"], "slipstream")

    def test_a_job_restores_what_a_backup_has_stored(self):
        s3 = self.enterContext(s3_server.S3Server())
        s3.create_bucket("backups")
        self.store_secret("keys", aws=f"[default]\naws_access_key_id={s3_server.KEY_ID}\naws_secret_access_key={s3_server.SECRET}\n",
                          backup="the key of the encrypted backup\n")
        store = {"location": "s3://backups/east", "endpoint": s3.endpoint, "region": s3_server.REGION,
                 "credentialsSecret": {"name": "keys", "key": "aws"}, "keySecret": {"name": "keys", "key": "backup"}}
        [pod] = self.install("backup", command="backup", source={"bootstrapServers": self.cluster.bootstrap}, store=store,
                             backup={"keep": "30d", "check": {"schedule": "0 3 29 2 *", "extraArgs": ["--max-age=2h"]}},
                             settings={"interval.ms": 1000})
        backup = self.run_pod(pod)
        self.expect_probes(backup, pod, 200, 200)
        self.wait_while_running(backup, lambda: self.status(self.address_of(pod)).get("newest_moment"), "a restore point", 0.5)
        self.assertEqual(backup.terminate(), EXIT_DONE, backup)
        self.kubernetes.call("kubectl", "create", "job", "monthly", "--from=cronjob/backup-check")
        [check] = [each for each in self.pods_of("backup", 2) if each["metadata"]["name"].startswith("monthly")]
        self.assertEqual(check["spec"]["serviceAccountName"], pod["spec"]["serviceAccountName"])
        self.assertFalse(self.kubernetes.get("service", "backup")["spec"]["selector"].items() <= check["metadata"]["labels"].items())
        checking = self.run_pod(check)
        self.assertEqual(checking.wait(), EXIT_DONE, checking)
        self.assertIn("key_check", (s3.data / "backups" / "east" / "backup.json").read_text())
        [pod] = self.install("restore", command="restore", target={"bootstrapServers": self.target.bootstrap}, store=store, topics=["orders"],
                             extraArgs=["--topic-prefix=restored."])
        restore = self.run_pod(pod)
        self.assertEqual(restore.wait(), EXIT_DONE, restore)
        self.assertEqual(self.target.driver.end_offsets("restored.orders"), self.driver.end_offsets("orders"))
        [pod] = self.install("retention", command="restore", target={"bootstrapServers": self.target.bootstrap}, store=store, topics=["orders"],
                             extraArgs=["--topic-prefix=restored.", "--apply-retention"])
        applying = self.run_pod(pod)
        self.assertEqual(applying.wait(), EXIT_DONE, applying)
        self.assertIn("restored.orders: retention", applying.stdout)

    def test_with_its_own_defaults_a_mirror_copies_what_the_flags_would(self):
        address = f"127.0.0.1:{free_port_range(1)}"
        topics = ["db.replica", "target.audience"]  # MirrorMaker's defaults leave out both
        source = self.start("lead", "--log-dir", self.work / "plain", "--listen", address, *(f"--generate={each}:1:10kB" for each in topics))
        self.addCleanup(source.kill)
        [pod] = self.install("flags", source={"bootstrapServers": address}, target={"bootstrapServers": self.target.bootstrap}, topics=[".*"],
                             mirror={"defaults": "slipstream", "syncGroupOffsets": False}, settings={"topic.prefix": "east."}, logFormat="json")
        run = self.run_pod(pod)
        self.expect_probes(run, pod, 200, 200)
        self.wait_while_running(run, lambda: self.status(self.address_of(pod))["caught_up"] == 2, "both topics", 0.5)
        for topic in topics:
            self.check(EXIT_DONE, "verify", f"kafka://{address}/{topic}", f"kafka://{self.target.bootstrap}/{topic}",
                       "--topic-prefix=east.", "--records")
        self.assertNotIn("has no effect", "".join(json.loads(line)["text"] for line in run.stderr.splitlines()))

    def test_a_keystore_and_several_cas(self):
        address, keys = f"127.0.0.1:{free_port_range(1)}", make_certificates(self.work / "store-keys")
        (keys / "lead").write_text(f"ssl.keystore.location={keys}/server.p12\nssl.keystore.password=canary-key-password\n"
                                   f"ssl.client.auth=required\nssl.truststore.location={keys}/ca.pem\n")
        source = self.start("lead", "--log-dir", self.work / "tls", "--listen", f"SSL://{address}", "--config", keys / "lead", "--generate=t:1:10kB")
        self.addCleanup(source.kill)
        other = (make_certificates(self.work / "other-keys") / "ca.pem").read_text()
        self.store_secret("other-ca", pem=other)
        self.store_secret("renewed-ca", **{"ca.crt": other, "ca-2026.crt": (keys / "ca.pem").read_text(), "ca.password": "unused"})
        self.kubernetes.call("kubectl", "create", "secret", "generic", "keystore", f"--from-file=user.p12={keys}/server.p12",
                             "--from-literal=user.password=canary-key-password")
        tls = {"caSecrets": [{"name": "other-ca", "key": "pem"}, {"name": "renewed-ca"}],
               "keystoreSecret": {"name": "keystore", "key": "user.p12", "passwordKey": "user.password"}}
        [pod] = self.install("keystore", command="follow", source={"bootstrapServers": address, "tls": tls}, topics=["t"])
        self.expect_probes(self.run_pod(pod), pod, 200, 200)

    def test_the_usual_values_reach_the_pod(self):
        of_pod = {"schedulerName": "other", "hostAliases": [{"ip": "192.0.2.1", "hostnames": ["east"]}], "terminationGracePeriodSeconds": 7,
                  "topologySpreadConstraints": [{"maxSkew": 1, "topologyKey": "zone", "whenUnsatisfiable": "ScheduleAnyway"}]}
        env_from = [{"secretRef": {"name": "more"}}]
        jaas = {"source": "software.amazon.msk.auth.iam.IAMLoginModule required;",
                "target": 'a.PlainLoginModule required username="u" password="${env:PASSWORD}";'}
        clusters = {side: {"bootstrapServers": "127.0.0.1:1", "settings": {"sasl.jaas.config": line}} for side, line in jaas.items()}
        [pod] = self.install("usual", **clusters, **of_pod, fullnameOverride="copier", commonLabels={"team": "data"}, envFrom=env_from,
                             image={"registry": "registry.example", "repository": "slipstream", "digest": "sha256:" + 64 * "0"},
                             livenessProbe={"enabled": False}, readinessProbe={"periodSeconds": 9}, extraArgs=["--log-format=json"])
        self.assertEqual({name: pod["spec"][name] for name in of_pod}, of_pod)
        [container] = pod["spec"]["containers"]
        self.assertEqual((container["image"], container["envFrom"]), ("registry.example/slipstream@sha256:" + 64 * "0", env_from))
        self.assertEqual((container.get("livenessProbe"), container["readinessProbe"]["periodSeconds"]), (None, 9))
        self.assertEqual([each for each in container["args"] if "log-format" in each], ["--log-format=json"])
        self.assertEqual(self.names_of("team=data"), dict.fromkeys(KINDS, ["copier"]))

    def names_of(self, selector):
        return {kind: sorted(each["metadata"]["name"] for each in self.kubernetes.get(kind, f"--selector={selector}")["items"]) for kind in KINDS}

    def test_the_chart_can_be_there_twice_under_one_parent(self):
        parent = self.work / "parent"
        shutil.copytree(CHART, parent / "charts" / "slipstream")
        dependencies = [{"name": "slipstream", "version": "*", "alias": each, "condition": f"{each}.enabled"} for each in ("east", "west")]
        (parent / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "standby", "version": "1.0.0", "dependencies": dependencies}))
        both = {"east": LEAST | {"enabled": True}, "west": LEAST | {"enabled": True}}
        # An installed alias keeps the release's name when a second one is added.
        earlier = {"east": LEAST | {"nameOverride": "slipstream"}, "west": {"enabled": False}}
        for release, steps, names in (("new", [both], ["new-east", "new-west"]), ("old", [earlier, both], ["old", "old-west"])):
            for values in steps:
                self.kubernetes.call("helm", "upgrade", "--install", release, parent, "--values=-", text=json.dumps(values))
            self.assertEqual(self.names_of(f"app.kubernetes.io/instance={release}"), dict.fromkeys(KINDS, names))
            selectors = [self.kubernetes.get("service", name)["spec"]["selector"] for name in names]
            self.assertNotEqual(*selectors)

    def test_a_named_account_gets_its_role_unless_it_is_somebody_elses(self):
        self.kubernetes.call("kubectl", "create", "serviceaccount", "theirs")
        role = {"eks.amazonaws.com/role-arn": "copier"}
        for account, is_created in ("ours", True), ("theirs", False):
            for _ in range(2):
                notes = self.kubernetes.call("helm", "upgrade", "--install", f"with-{account}", CHART, "--values=-",
                                             text=json.dumps(LEAST | {"serviceAccount": {"name": account, "annotations": role}})).stdout
                annotations = self.kubernetes.get("serviceaccount", account)["metadata"].get("annotations", {})
                self.assertEqual((role.items() <= annotations.items(), "WARNING" in notes), (is_created, not is_created))
            self.assertEqual(self.pods_of(f"with-{account}", 1)[0]["spec"]["serviceAccountName"], account)

    def test_a_check_that_does_less_than_asked_gets_a_warning(self):
        daily = {"schedule": "@daily"}
        backup = LEAST | {"command": "backup", "store": {"location": "s3://bucket/east"}, "topics": ["a"], "backup": {"check": daily}}
        lookahead = {"excludeTopics": ["(?!a).*"]}
        for more, expected in (({}, []),
                               ({"command": "mirror"}, ["backup.check.schedule has no effect"]),
                               (lookahead, ["the scheduled check does not notice a missing topic"]),
                               (lookahead | {"backup": {"check": daily | {"extraArgs": ["--topic=a"]}}}, [])):
            notes = self.kubernetes.call("helm", "install", "checked", CHART, "--dry-run=client", "--values=-", text=json.dumps(backup | more)).stdout
            self.assertEqual(re.findall("WARNING: (.*?),", notes), expected, more)

    def test_follow_copies_to_its_claim(self):
        [pod] = self.install("follow", command="follow", source={"bootstrapServers": self.cluster.bootstrap}, topics=["orders"])
        run = self.run_pod(pod)
        self.expect_probes(run, pod, 200, 200)
        self.wait_while_running(run, lambda: self.status(self.address_of(pod))["caught_up"] == 4, "the copy", 0.2)
        self.assertEqual(run.terminate(), EXIT_DONE, run)
        self.verify(self.work / "follow-0" / "data" / "copy", "orders")

    def test_an_upgrade_accepts_the_kind_in_the_claim_template(self):
        """The template is immutable, and had neither apiVersion nor kind in the chart's first release."""
        earlier = shutil.copytree(CHART, self.work / "earlier")
        workload = earlier / "templates" / "workload.yaml"
        text, count = re.subn(r"- apiVersion: v1.*\n +kind: PersistentVolumeClaim\n +", "- ", workload.read_text())
        self.assertEqual(count, 1)
        workload.write_text(text)
        values = json.dumps(LEAST | {"command": "follow", "topics": ["orders"]})
        for chart in earlier, CHART:
            self.kubernetes.call("helm", "upgrade", "--install", "claim", chart, "--values=-", text=values)
        [template] = self.kubernetes.get("statefulset", "claim")["spec"]["volumeClaimTemplates"]
        self.assertEqual((template["apiVersion"], template["kind"]), ("v1", "PersistentVolumeClaim"))

    def test_a_pod_outlasts_a_cluster_that_is_down_and_a_new_password(self):
        address, keys = f"127.0.0.1:{free_port_range(1)}", make_certificates(self.work / "keys")

        def serve(password, topic):
            (keys / "lead").write_text(f"ssl.keystore.location={keys}/server.p12\nssl.keystore.password=canary-key-password\n"
                                       f"ssl.client.auth=required\nssl.truststore.location={keys}/ca.pem\nsasl.enabled.mechanisms=PLAIN\n"
                                       f'sasl.jaas.config=a.PlainLoginModule required user_u="{password}";\n')
            self.store_secret("user", password=password)
            return self.start("lead", "--log-dir", self.work / "locked", "--listen", f"SASL_SSL://{address}", "--config", keys / "lead",
                              "--generate", f"{topic}:1:10kB")

        self.store_secret("user", password="old")
        self.store_secret("tls", **{name: (keys / file).read_text()
                                    for name, file in {"ca": "ca.pem", "tls.crt": "client.pem", "tls.key": "client.key"}.items()})
        source = {"bootstrapServers": address, "tls": {"caSecret": {"name": "tls", "key": "ca"}, "certificateSecret": {"name": "tls"}},
                  "sasl": {"mechanism": "PLAIN", "username": "u", "passwordSecret": {"name": "user", "key": "password"}}}
        [pod] = self.install("locked", command="follow", source=source, topics=[r"t\.\d"], settings={"metadata.max.age.ms": 500})
        run = self.run_pod(pod)
        self.expect_probes(run, pod, 200, 503)
        leader = serve("old", "t.1")
        self.expect_probes(run, pod, 200, 200)
        leader.terminate()
        self.expect_probes(run, pod, 200, 200)
        serve("new", "t.2")
        write_volumes(self.work / "locked-0", pod, self.kubernetes)
        self.wait_while_running(run, lambda: self.status(self.address_of(pod))["caught_up"] == 2, "the second topic", 0.5)

    def test_the_values_of_the_guide_install(self):
        example = GUIDE.read_text().partition("    # east-to-west.yaml\n")[2].partition("\n\n")[0]
        self.helm_install("east-to-west", textwrap.dedent(example))
        self.pods_of("east-to-west", 2)

    def test_mistakes_in_the_values_are_refused(self):
        names = [line.split()[0] for line in self.check(EXIT_DONE, "config", "follow").stdout.splitlines() if line.startswith(("ssl.", "sasl."))]
        runs = {name: self.start("config", "follow", "-X", f"{name}=x") for name in names}
        secrets = [name for name, run in runs.items() if run.wait() != EXIT_DONE and "can read a command line" in run.stderr]
        self.assertIn("sasl.password", secrets)
        keytab = {"extraVolumes": [{"name": "k", "secret": {"secretName": "k"}}], "extraVolumeMounts": [{"name": "k", "mountPath": "/keytab"}]}
        for mistake, words in (({"topic": ["a"]}, "'topic' not allowed"), ({"target": {}}, "target.bootstrapServers is missing"),
                               *(({"settings": {f"source.{name}": "x"}}, "would be readable in a ConfigMap") for name in secrets),
                               ({"settings": {"sasl.jaas.config": 'a.PlainLoginModule required password="x";'}}, "would be readable"),
                               ({"mirror": {"defaults": "slipstream"}}, "topics is missing"),
                               ({"command": "restore", "store": {"location": "s3://b/p"}, "settings": {"topics": "a"}}, "no effect on restore"),
                               ({"command": "backup", "store": {"location": "bucket/east"}}, "with volume.existingClaim"),
                               ({"command": "backup", "store": {"location": "/database"}, "volume": {"existingClaim": "c"}}, "below /data"),
                               ({"command": "backup", "store": {"location": "/data/backup"}, **keytab}, "with volume.existingClaim")):
            self.assertIn(words, self.helm_install("wrong", json.dumps(LEAST | mistake), check=False).stderr)

    def test_the_settings_of_a_strimzi_connector_have_an_effect(self):
        [pod] = self.install("strimzi", source={"bootstrapServers": "127.0.0.1:1"}, target={"bootstrapServers": "127.0.0.1:2"},
                             settings={"consumer.auto.offset.reset": "latest", "producer.override.max.request.size": 1000000})
        write_volumes(self.work / "strimzi", pod, self.kubernetes)
        shown = self.check(EXIT_DONE, "config", "mirror", "--config", next((self.work / "strimzi").rglob("mirror.properties"))).stdout
        self.assertIn("source->target.consumer.auto.offset.reset = latest", shown)
        self.assertRegex(shown, r"source->target.producer.max.request.size = (1000000|1MB)")
        [pod] = self.install("aliased", source={"alias": "us.east", "bootstrapServers": "127.0.0.1:1"}, target={"bootstrapServers": "127.0.0.1:2"},
                             settings={"source.consumer.auto.offset.reset": "latest"})
        write_volumes(self.work / "aliased", pod, self.kubernetes)
        shown = self.check(EXIT_DONE, "config", "mirror", "--config", next((self.work / "aliased").rglob("mirror.properties"))).stdout
        self.assertIn("us.east->target.consumer.auto.offset.reset = latest", shown)

    def test_the_chart_has_the_programs_version(self):
        version = self.check(EXIT_DONE, "--version").stdout.strip()
        self.assertIn(f"\nversion: {version}\nappVersion: {version}\n", (CHART / "Chart.yaml").read_text())

    def test_the_namespace_refuses_a_pod_that_is_not_restricted(self):
        self.kubernetes.call("kubectl", "create", "serviceaccount", "default")
        self.assertIn("violates PodSecurity", self.kubernetes.call("kubectl", "run", "open", "--image=r", check=False).stderr)
