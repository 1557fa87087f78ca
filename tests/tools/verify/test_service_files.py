"""The commands that take the file of a running service: verify, doctor, translate, status and promote."""

import subprocess

from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_AUTHENTICATION, EXIT_DIVERGENCE, EXIT_DONE, EXIT_USAGE, program
from tests.support.two_leaders import TwoLeadersTestCase

BOTH_WAYS = "west->east.enabled=true"


class ServiceFilesTest(TwoLeadersTestCase):
    def setUp(self):
        super().setUp()
        self.source.create("other")
        self.source.produce("orders", 0, range(10))

    def file(self, *lines):
        path = self.work / "service.properties"
        path.write_text("\n".join(lines) + "\n")
        return "--config", path

    def mirror_file(self, *lines):
        return self.file("clusters=east, west", f"east.bootstrap.servers={self.source.proxy.address}",
                         f"west.bootstrap.servers={self.target.proxy.address}", "east->west.enabled=true", "topics=orders.*", *lines)

    def mirrored(self, *lines):
        config = self.mirror_file(*lines)
        self.check(EXIT_DONE, "mirror", *config, "--until", "caught-up")
        return config

    def items(self, code, *flags):
        run = self.check(code, "verify", "--complete", "--format", "json", *flags)
        return {line["item"]: (line["verdict"], line["detail"]) for line in self.lines(run, "item")}

    def test_a_registrys_login_counts_only_with_registries(self):
        registries = f"source.registry=http://{self.source.proxy.address}", f"target.registry=http://{self.target.proxy.address}"
        for line in "east.basic.auth.user.info=${env:NOT_SET_FOR_TESTS}", f"schema.registry.ssl.truststore.location={self.work}/none":
            self.check(EXIT_DONE, "config", "mirror", *self.mirror_file(line))
            self.check(EXIT_USAGE, "config", "mirror", *self.mirror_file(line, *registries))

    def test_verify_reads_the_variables_of_the_service(self):
        self.source.create("orders-test")
        config, variable = self.mirror_file(), ("env", "SLIPSTREAM_TOPICS_EXCLUDE=.*-test")
        self.check(EXIT_DONE, "mirror", *config, "--until", "caught-up", prefix=variable)
        run = self.check(EXIT_DONE, "verify", "--complete", *config, prefix=variable)
        self.assertRegex(run.stdout, "(?m)^accepted +topic orders-test")
        self.assertNotIn("has no effect", run.stderr)

    def test_verify_judges_what_the_file_selects(self):
        self.source.create("orders-test")
        for group in "billing", "console-consumer-7":
            self.source.commit(group, "orders", 0, 4)
        config = self.mirrored("sync.group.offsets.enabled=true", "topics.exclude=.*-test")

        self.assertEqual(self.items(EXIT_DONE, *config, "--records"), {
            "topic:orders-test": ("excused", "topics.exclude"), "group:console-consumer-7": ("excused", "left out by the default of groups.exclude")})
        self.assertEqual(self.items(EXIT_DIVERGENCE, *config, "--group", "console-.*")["group:console-consumer-7"][0], "short")
        self.assertIn("identical", self.check(EXIT_DONE, "verify", "--records", *config).stdout)

        self.source.create("orders-new")
        self.assertEqual(self.items(EXIT_DIVERGENCE, *config)["topic:orders-new"][0], "short")
        self.items(EXIT_DONE, *config, "--topic", "orders")
        self.items(EXIT_DONE, *config, "--exclude", "orders-new")

    def test_plain_verify_compares_the_records_of_a_mirror(self):
        self.source.delete_records("orders", 0, 3)  # so that the offsets of the copy differ
        self.assertIn("7 records", self.check(EXIT_DONE, "verify", *self.mirrored()).stdout)

        self.source.produce("orders", 0, range(10, 12))
        self.target.produce("east.orders", 0, range(7, 9))
        self.check(EXIT_DIVERGENCE, "verify", *self.mirror_file())

    def test_verify_names_the_groups_of_a_file_that_copies_none(self):
        self.source.commit("billing", "orders", 0, 4)
        self.assertEqual(self.items(EXIT_DONE, *self.mirrored()),
                         {"group:billing": ("excused", "left out, since sync.group.offsets.enabled is false")})

    def test_an_idle_flow_passes_only_beside_one_that_copies(self):
        self.mirrored()
        for lines, code in ((), EXIT_DONE), (("topics=orders",), EXIT_DONE), (("topics=none.*",), EXIT_DIVERGENCE), \
                           (("west->east.topics=typo",), EXIT_DIVERGENCE):
            with self.subTest(lines=lines):
                run = self.check(code, "verify", "--complete", *self.mirror_file(BOTH_WAYS, *lines))
                self.assertEqual(run.stdout.endswith("flow west->east\nnothing to copy\n"), code == EXIT_DONE, str(run))

        self.target.create("orders")
        config = self.mirror_file(BOTH_WAYS)
        self.assertIn("incomplete: west->east", self.check(EXIT_DIVERGENCE, "verify", "--complete", *config).stderr)
        for choice in ("--source", "east"), ("--target", self.target.proxy.address):
            self.items(EXIT_DONE, *config, *choice)

    def test_a_name_that_one_flow_finds_is_found(self):
        self.target.create("bills")
        self.target.produce("bills", 0, range(5))
        self.source.commit("billing", "orders", 0, 4)
        both = BOTH_WAYS, "sync.group.offsets.enabled=true"
        self.mirrored(*both, "topics=.*orders,.*bills", "groups=billing")

        for topics, groups, wrong in (("orders,bills", "billing", []), ("orders,bills", "billing,typo", ["group:typo"]),
                                      ("orders,bills,typo", "billing", ["topic:typo"])):
            with self.subTest(topics=topics, groups=groups):
                items = self.items(EXIT_DIVERGENCE if wrong else EXIT_DONE, *self.mirror_file(*both, f"topics={topics}", f"groups={groups}"))
                self.assertEqual([item for item, (verdict, _) in items.items() if verdict != "excused"], wrong)

    def test_verify_cites_only_what_the_file_and_the_clusters_have(self):
        for topic in "west.orders", "orders.replica":
            self.source.create(topic)
        for lines, cited in ((), "the default of topics.exclude"), (("topics.exclude=.*replica",), "topics.exclude"):
            config = self.mirrored("topics=.*orders.*", *lines)
            self.assertEqual(self.items(EXIT_DONE, *config), {
                "topic:west.orders": ("excused", "its records came from the target"), "topic:orders.replica": ("excused", cited)})
        self.assertNotRegex(self.check(EXIT_DONE, "verify", "--complete", *config).stdout, "(?m)^correct.*ACLs")  # `lead` has no authorizer

    def test_flags_that_contradict_the_file_are_refused(self):
        config = self.mirror_file(BOTH_WAYS)
        for words, command in (("leave out --topic-prefix", ("verify", "--complete", "--topic-prefix", "x.")),
                               ("match no flow", ("verify", "--complete", "--source", "north")),
                               ("choose one with --source", ("verify", "--records")),
                               ("choose one with --source", ("mirror", "translate")),
                               ("--rename", ("mirror", "translate", "--rename", "a=b")),
                               ("only a link needs promote", ("mirror", "promote")),
                               ("has no line http=", ("status",))):
            with self.subTest(command=command):
                self.assert_one_line(EXIT_USAGE, [words], *command, *config)

    def test_translate_works_with_and_without_the_source(self):
        def translate(*flags):
            return subprocess.check_output([program(), "mirror", "translate", *config, *flags], input='{"orders":{"0":7}}', text=True)

        self.source.delete_records("orders", 0, 3)
        config = self.mirrored()
        self.assertEqual(translate(), '{"east.orders":{"0":4}}\n')
        self.source.run.kill()
        self.assertEqual(translate("--without-source"), '{"east.orders":{"0":4}}\n')

    def test_status_needs_only_the_address_in_the_file(self):
        http = f"http=127.0.0.1:{free_port_range(1)}"
        mirror = self.start("mirror", *self.mirror_file(http))
        self.addCleanup(mirror.kill)
        mirror.wait_for_output("1/1 partitions caught up")

        config = self.mirror_file(http, f"west.sasl.password=${{file:{self.work}/absent:password}}")
        self.assertIn("mirror: 1 partition", self.check(EXIT_DONE, "status", *config).stdout)
        self.assertIn("paused 1 partition", self.check(EXIT_DONE, "pause", *config, "--topic", "orders").stdout)

    def listed_topics(self, *flags):
        return [line["topic"] for line in self.lines(self.check(EXIT_DONE, "doctor", "--list", "--format", "json", *flags), "topic")]

    def test_doctor_lists_the_source_of_each_flow(self):
        config = self.mirror_file(BOTH_WAYS)
        self.assertEqual(self.listed_topics(*config), ["orders"])
        self.target.create("orders-west")
        self.assertEqual(self.listed_topics(*config), ["orders", "orders-west"])
        self.assertEqual(self.listed_topics(*config, "--source", "west"), ["orders-west"])

    def test_doctor_and_verify_take_the_file_of_a_backup(self):
        key = self.work / "key"
        key.write_text("the first of two keys")
        config = self.file(f"bootstrap.servers={self.source.proxy.address}", f"to={self.work}/store", "topics=orders", f"key.file={key}")
        self.assertRegex(self.check(EXIT_DONE, "doctor", *config).stdout, "warning +store: .* before the first run")
        self.assertFalse((self.work / "store").exists())
        self.assertEqual(self.listed_topics(*config), ["orders"])

        self.check(EXIT_DONE, "backup", *config, "--until", "caught-up")
        self.assertRegex(self.check(EXIT_DONE, "doctor", *config).stdout, "ok +store: ")
        self.assertEqual(self.items(EXIT_DONE, *config), {})
        self.source.produce("orders", 0, range(10, 12))
        self.assertEqual(self.items(EXIT_DIVERGENCE, *config)["partition:orders-0"][0], "behind")

        key.write_text("the second of two keys")
        self.assertRegex(self.check(EXIT_AUTHENTICATION, "doctor", *config).stdout, "failed +store: ")
