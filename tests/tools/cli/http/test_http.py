"""--http of `lead`, `mirror` and `follow`, and the subcommands that talk to it: two embedded leaders and a mirror between them."""

import contextlib
import json
import re
import socket
import urllib.error
import urllib.request

from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME, EXIT_USAGE, ProgramTestCase, wait_until
from tests.tools.cli.http.browser import Browser

METRIC = re.compile(r'([a-z_]+)(\{[a-z]+="[^"]*"(,[a-z]+="[^"]*")*\})? -?[0-9.e+-]+')


class HttpTest(ProgramTestCase):
    @classmethod
    def set_up_class(cls):
        cls.source = cls.lead_with_http("source", f"127.0.0.1:{free_port_range(1)}", "orders:3:1MB", "other:1:1MB", "clash:1:100KB")
        cls.source_address = cls.source.address
        cls.target = cls.lead_with_http("target", "127.0.0.1:0", "clash:1:200KB")
        cls.target_address = cls.target.address
        cls.mirror = cls.start("mirror", "--source", cls.source_address, "--target", cls.target_address, "--topic", "orders,other",
                               "--http", "127.0.0.1:0")

    @classmethod
    def lead_with_http(cls, name, listen, *topics):
        return cls.lead(name, "--http", "127.0.0.1:0", *(f"--generate={topic}" for topic in topics), listen=listen)

    @staticmethod
    def http(run):
        """HOST:PORT of its --http."""
        return run.wait_for_output(r"status on http://(\S+)/")[1]

    def call(self, run, path, body=None, **headers):
        """Returns the response's status and body."""
        request = urllib.request.Request(f"http://{self.http(run)}{path}", body and body.encode(),
                                         {name.replace("_", "-"): value for name, value in headers.items()})
        try:
            with urllib.request.urlopen(request, timeout=30) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def status(self, run):
        code, body = self.call(run, "/status")
        self.assertEqual(code, 200, body)
        return json.loads(body)

    def states(self, run):
        return {each["partition"]: each for each in self.status(run)["partition_states"]}

    def wait_until_caught_up(self, run, partitions):
        wait_until(lambda: self.status(run)["caught_up"] == partitions, lambda: f"{self.status(run)}\n{run}", 30)

    def test_status_of_a_mirror(self):
        self.wait_until_caught_up(self.mirror, 4)
        status = self.status(self.mirror)
        self.assertEqual((status["command"], status["partitions"], status["failed"], status["lag"]), ("mirror", 4, 0, 0))
        ends = {name: state["log_end_offset"] for name, state in self.states(self.source).items()}
        for name, state in self.states(self.mirror).items():
            self.assertEqual((state["state"], state["severity"], state["lag"], state["lag_bytes"], state["lag_seconds"]),
                             ("running", "info", 0, 0, 0))
            self.assertEqual((state["source_offset"], state["records"]), (ends[name], ends[name]), name)
            self.assertGreater(state["bytes"], 200_000)
        self.assertEqual(sum(state["bytes"] for state in self.states(self.mirror).values()), status["bytes"])

    def test_status_of_a_leader(self):
        states = self.states(self.source)
        self.assertEqual(sorted(states), ["clash-0", "orders-0", "orders-1", "orders-2", "other-0"])
        self.assertEqual(states["other-0"]["state"], "leading")
        self.assertGreater(states["other-0"]["size"], 900_000)

    def test_status_of_a_follower(self):
        run = self.start("follow", "--bootstrap-server", self.source_address, "--topic", "orders", "--log-dir", self.work / "copy",
                         "--http", "127.0.0.1:0")
        self.wait_until_caught_up(run, 3)
        for state in self.states(run).values():
            self.assertEqual((state["state"], state["lag"], state["lag_seconds"]), ("fetching", 0, 0))
        self.assertIn('\nkafka_server_fetcherlagmetrics_consumerlag{topic="orders",partition="2"} 0\n', self.call(run, "/metrics")[1])
        self.assertEqual(self.call(run, "/pause", '{"topics": "orders"}', Content_Type="application/json")[0], 501)
        self.assertEqual(run.terminate(), EXIT_DONE, str(run))

    def test_metrics_are_what_prometheus_reads(self):
        self.wait_until_caught_up(self.mirror, 4)
        for run in (self.mirror, self.source):
            code, text = self.call(run, "/metrics")
            self.assertEqual(code, 200)
            lines = [line for line in text.splitlines() if not line.startswith("# ")]
            for line in lines:
                self.assertRegex(line, rf"^{METRIC.pattern}$")
            names = [line.rpartition(" ")[0] for line in lines]
            self.assertEqual(len(names), len(set(names)), "no metric twice")
            typed = re.findall(r"^# TYPE (\S+) (?:gauge|counter)$", text, re.MULTILINE)
            self.assertEqual(sorted(typed), sorted({METRIC.fullmatch(line)[1] for line in lines}))

    def test_foreign_pages_are_refused(self):
        body, json_type = '{"topics": "orders"}', "application/json"
        self.assertEqual(self.call(self.mirror, "/pause", body, Content_Type="text/plain")[0], 403)
        self.assertEqual(self.call(self.mirror, "/pause", body, Content_Type=json_type, Origin="http://evil.example")[0], 403)
        self.assertEqual(self.call(self.mirror, "/pause", body, Content_Type=json_type, Host="evil.example")[0], 403)
        self.assertEqual(self.call(self.mirror, "/status", Host="evil.example")[0], 403)
        self.assertNotIn("paused", [state["state"] for state in self.states(self.mirror).values()])

    def test_bad_requests_end_only_their_connection(self):
        host, port = self.http(self.mirror).split(":")
        for request in (b"\0\1\2\3\r\n\r\n", b"GET / HTTP/1.1\r\nX: " + b"x" * 100_000 + b"\r\n\r\n",
                        b"POST /pause HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999\r\n\r\n", b"GET /sta"):
            response = b""
            with contextlib.suppress(OSError), socket.create_connection((host, int(port)), 30) as connection:
                connection.sendall(request)
                connection.shutdown(socket.SHUT_WR)
                response = connection.makefile("rb").read()
            self.assertRegex(response, rb"^(HTTP/1.1 400 |$)")
        self.assertEqual(self.call(self.mirror, "/status")[0], 200)

    def test_a_paused_topic_rests_until_it_is_resumed(self):
        self.wait_until_caught_up(self.mirror, 4)
        http = ("--http", self.http(self.mirror))
        self.assertEqual(self.check(EXIT_DONE, "pause", *http, "--topic", "oth.*").stdout, "paused 1 partitions\n")
        before = self.states(self.mirror)
        self.assertEqual([before[name]["state"] for name in ("orders-0", "other-0")], ["running", "paused"])
        # The source stops, and comes back with more records.
        self.assertEqual(self.source.terminate(), EXIT_DONE, str(self.source))
        type(self).source = self.lead_with_http("source", self.source_address, "orders:3:1MB", "other:1:1MB")
        wait_until(lambda: all(self.states(self.mirror)[name]["source_offset"] == self.states(self.source)[name]["log_end_offset"]
                               for name in ("orders-0", "orders-1", "orders-2")), lambda: str(self.mirror), 60)
        paused = self.states(self.mirror)["other-0"]
        self.assertEqual((paused["state"], paused["severity"], paused["source_offset"]),
                         ("paused", "warning", before["other-0"]["source_offset"]))
        self.assertNotIn("lag", paused)
        self.assertIn(", lag unknown, ", self.check(EXIT_DONE, "status", *http).stdout)
        self.assertEqual(self.check(EXIT_DONE, "resume", *http, "--topic", "other").stdout, "resumed 1 partitions\n")
        self.wait_until_caught_up(self.mirror, 4)
        compared = self.check(EXIT_DONE, "verify", "--records", "--max-lag", "0", f"kafka://{self.source_address}/orders,other",
                              f"kafka://{self.target_address}/orders,other")
        self.assertRegex(compared.stdout, r"^compared 4 partitions, [1-9]\d* records, [1-9][\d.]* MB: identical\n")

    def test_verify_says_how_many_records_are_missing(self):
        full = self.lead_with_http("full", "127.0.0.1:0", "few:1:10KB")
        full_address = full.address
        empty = self.lead("empty", "--auto-create")
        empty_address = empty.address
        self.check(EXIT_DONE, "produce", "--bootstrap-server", empty_address, "--topic", "few")  # no line, but the topic
        records = self.states(full)["few-0"]["log_end_offset"]
        self.assert_one_line(EXIT_DIVERGENCE, [f"A has {records} more records, B ends at 0"], "verify", "--records", "--max-lag", "0",
                             f"kafka://{full_address}/few", f"kafka://{empty_address}/few")
        for run in (full, empty):
            run.terminate()

    def test_a_partition_that_cannot_be_copied_is_shown_with_its_reason(self):
        run = self.start("mirror", "--source", self.source_address, "--target", self.target_address, "--topic", "clash",
                         "--http", "127.0.0.1:0")
        http = self.http(run)
        wait_until(lambda: self.status(run)["failed"] == 1, lambda: str(run), 30)
        reason = self.states(run)["clash-0"]["reason"]
        self.assertIn("not in the source", reason)
        table = self.check(EXIT_RUNTIME, "status", "--http", http)
        self.assertRegex(table.stdout, r"(?m)^clash-0 +diverged ")
        self.assertEqual(table.stderr, "")
        shown = json.loads(self.check(EXIT_RUNTIME, "status", "--http", http, "--format", "json").stdout)
        self.assertEqual(shown["partition_states"][0]["state"], "diverged")
        self.assertEqual(shown["partition_states"][0]["trouble"], "diverged")
        trouble, = shown["troubles"]
        self.assertTrue(trouble["cause"] and trouble["remedy"])
        state, = shown["partition_states"]
        self.assertIn(f"\ndiverged (1 partition): clash-0: {state['fact']}\n  {state['advice']}\n", table.stdout)
        self.assertEqual(table.stdout.count("not in the source"), 1)
        self.assertIn('\nslipstream_partition_trouble{topic="clash",partition="0",trouble="diverged"} 1\n', self.call(run, "/metrics")[1])
        browser = Browser(self.work)
        self.addCleanup(browser.close)
        browser.open(f"http://{http}/")
        wait_until(lambda: browser.run("document.querySelector('#trouble li')?.textContent") == f"clash-0 diverged: {reason}",
                   lambda: browser.run("document.body.innerText"), 30)
        shown = browser.run("document.body.innerText")
        self.assertEqual([shown.count(text) for text in (trouble["cause"].rstrip("."), trouble["remedy"])], [1, 1], shown)
        # The page itself may pause.
        browser.run("document.querySelector('#pause input').value = 'none'; document.querySelector('#pause button').click()")
        wait_until(lambda: browser.run("document.querySelector('#answer').textContent") == "no topic of this mirror matches",
                   lambda: browser.run("document.body.innerText"), 30)
        run.terminate()

    def test_status_refuses_a_huge_response(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            server.settimeout(60)
            run = self.start("status", "--http", f"127.0.0.1:{server.getsockname()[1]}")
            with server.accept()[0] as connection:
                connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 100000000\r\n\r\n{")
                self.assertEqual(run.wait(), EXIT_CANNOT_START)
        self.assertIn("larger than 64 MiB", run.stderr)

    def test_status_refuses_responses_that_it_cannot_parse(self):
        bodies = {"more than 500 levels": [b"[" * 1_000_000], "more than 4000000 values": [b"[" + b"{}," * 3_000_000 + b"{}]"],
                  "not a Slipstream status report": [b'{"partition_states": [7]}', b'{"partition_states": [], "failed": "no"}']}
        for words, body in [(error, each) for error, listed in bodies.items() for each in listed]:
            with self.subTest(body[:40]), socket.create_server(("127.0.0.1", 0)) as server:
                server.settimeout(60)
                run = self.start("status", "--http", f"127.0.0.1:{server.getsockname()[1]}")
                with server.accept()[0] as connection:
                    connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
                    self.assertEqual(run.wait(), EXIT_RUNTIME, run)
                self.assert_line_of_error(run, [words])

    def test_status_says_in_its_exit_code_that_all_is_well(self):
        self.wait_until_caught_up(self.mirror, 4)
        run = self.check(EXIT_DONE, "status", "--http", self.http(self.mirror))
        self.assertTrue(run.stdout.startswith("mirror: 4 partitions, 4 caught up, lag 0, 0 failed\n"), run.stdout)

    def test_mistakes_are_one_line(self):
        with socket.create_server(("127.0.0.1", free_port_range(1))) as other:
            used = f"127.0.0.1:{other.getsockname()[1]}"
            mirror = ("mirror", "--source", self.source_address, "--target", self.target_address, "--topic", "orders", "--http")
            self.assert_one_line(EXIT_CANNOT_START, [used, "in use"], *mirror, used)
            self.assert_one_line(EXIT_CANNOT_START, [used, "in use"], "lead", "--log-dir", self.work / "new", "--http", used)
            self.assertFalse((self.work / "new").exists())
        self.assert_one_line(EXIT_USAGE, ["--http"], *mirror, "nonsense")
        self.assert_one_line(EXIT_CANNOT_START, [used, "refused", "--http"], "status", "--http", used)
        self.assert_one_line(EXIT_RUNTIME, ["no topic"], "pause", "--http", self.http(self.mirror), "--topic", "orders-0")
        self.assert_one_line(EXIT_USAGE, ["("], "pause", "--http", self.http(self.mirror), "--topic", "(")
