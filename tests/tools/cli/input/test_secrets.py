"""No command shows a secret, also one that was given in the wrong place: settings times kinds of secret times commands."""

import base64
import concurrent.futures
import itertools
import os
import re
import subprocess

from tests.support.program_runs import EXIT_USAGE, program
from tests.tools.cli.input.with_leaders import WithLeadersTestCase

CANARY = "canary7canary"
KEY = f"-----BEGIN PRIVATE KEY-----\n{CANARY * 4}\n{CANARY}==\n-----END PRIVATE KEY-----"
# Any text may be a password, so the program can hide one only if it comes from a reference.
PASSWORDS = {"password": CANARY, "password-with-commas": f"{CANARY},({CANARY}"}
RECOGNISED = {"pem": KEY, "base64": "MIIK" + base64.b64encode(bytes(150)).decode() + CANARY,
              "jaas": f'a.PlainLoginModule required username="u" password="{CANARY}";'}
BINARY = {"pkcs12": f"0\x02\x01\x03\0{CANARY * 4}\0"}
SECRETS = PASSWORDS | RECOGNISED | BINARY
# With these lines the settings of TLS and logins have an effect.
LOGINS = {"sasl.kerberos": ("sasl.mechanism=GSSAPI", "sasl.kerberos.principal=u@EXAMPLE.INVALID"),
          "https.": ("sasl.mechanism=OAUTHBEARER", "sasl.oauthbearer.token.endpoint.url=https://127.0.0.1:1/",
                     "sasl.oauthbearer.client.id=u", "sasl.oauthbearer.client.secret=p"),
          "": ("sasl.mechanism=PLAIN", "sasl.username=u", "sasl.password=p")}


def run(words, environment=None):
    return subprocess.run([program(), *map(str, words)], input="", capture_output=True, text=True, errors="replace", timeout=120,
                          env=os.environ | (environment or {}))


class SecretsTest(WithLeadersTestCase):
    @classmethod
    def set_up_class(cls):
        cls.numbers = itertools.count()
        for kind, secret in SECRETS.items():
            (cls.work / kind).write_text(secret)

    def settings_of(self, command):
        return re.findall(r"^([a-z0-9.]+) =", run(("config", command)).stdout, re.MULTILINE)

    def file(self, name, value, is_of_mirror=False):
        start = ("clusters=a,b", "a.bootstrap.servers=127.0.0.1:1", "b.bootstrap.servers=127.0.0.1:1", "a->b.enabled=true")
        login = next(lines for begin, lines in LOGINS.items() if name.startswith(begin))
        return self.write(f"file{next(self.numbers)}", *(start if is_of_mirror else ()), "bootstrap.timeout.ms=1",
                          "security.protocol=SASL_SSL" if name.startswith(("ssl.", "sasl.", "https.")) else "", *login, f"{name}={value}")

    def reference(self, kind):
        return f"${{dir:{self.work}:{kind}}}"

    def assert_hidden(self, cases):
        """A case is a command line and its environment."""
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            shown = [(case, ended.stdout[-300:], ended.stderr[:500]) for case, ended in zip(cases, pool.map(lambda case: run(*case), cases))
                     if CANARY in ended.stdout + ended.stderr or ended.returncode < 0]
        self.assertEqual(shown, [])

    def test_no_setting_shows_what_a_reference_stands_for(self):
        flow = re.findall(r"^a->b\.(\S+) =", run(("config", "mirror", "--config", self.file("topics", "a", True))).stdout, re.MULTILINE)
        follow = self.settings_of("follow")
        settings = {"follow": follow, "backup": sorted(set(self.settings_of("backup")) - set(follow)),
                    "mirror": [*flow, "http", "a.bootstrap.servers", *(name for name in follow if name.startswith(("ssl.", "sasl.", "https.")))]}
        self.assertGreater(min(map(len, settings.values())), 10)
        others = itertools.cycle(sorted(SECRETS.keys() - {"password"}))
        self.assert_hidden([(("config", command, "--config", self.file(name, self.reference(kind), command == "mirror")),)
                            for command, names in settings.items() for name in names for kind in ("password", next(others))])

    def test_no_typing_error_shows_a_secret(self):
        typos = [(f"sasl.password{CANARY}", ""), (f"ssl.keystore.password{CANARY}", "="),
                 *(("sasl.password", f"${{{provider}:{CANARY}}}") for provider in ("file", "dir"))]
        self.assert_hidden([(("config", command, "--config", self.file(name, value, command == "mirror")),)
                            for command in ("follow", "backup", "mirror") for name, value in typos])

    def test_no_command_shows_a_secret_that_was_given_for_a_path(self):
        source = ("-b", "127.0.0.1:1", "-t", "a")
        commands = [("follow", *source, "--log-dir", self.work / "copy", "--config"), ("backup", *source, "--to", self.work / "backup", "--config"),
                    ("mirror", *source, "--target", "127.0.0.1:1", "--source-config"), ("mirror", "--config"), ("doctor", *source, "--config"),
                    ("verify", *source, self.work, "--config"), ("consume", *source, "--config"), ("produce", *source, "--config"),
                    ("config", "follow", "--format", "json", "--config")]
        paths = [name for name in self.settings_of("follow") if name.endswith(".location")]
        self.assertGreaterEqual(len(paths), 5)
        kinds = itertools.cycle(SECRETS)
        self.assert_hidden([((*command, self.file(name, self.reference(next(kinds)), command == ("mirror", "--config"))),)
                            for command in commands for name in paths if name != "ssl.key.location"])
        self.assert_hidden([(("config", "follow", "--config", self.file(name, self.reference(kind))),)
                            for name in (*paths, "sasl.kerberos.keytab") for kind in SECRETS])

    def test_no_broker_and_no_start_shows_a_secret(self):
        broker = ("node.id=4", "controller.quorum.bootstrap.servers=127.0.0.1:1", "controller.listener.names=C", "listeners=SSL://127.0.0.1:9",
                  "listener.security.protocol.map=C:SSL,SSL:SSL", "inter.broker.listener.name=SSL", f"log.dirs={self.work / 'broker'}")
        source = ("-b", "127.0.0.1:1", "-t", "a")
        cases = []
        for kind in SECRETS:
            secret = self.reference(kind)
            file = self.write(f"file{next(self.numbers)}", *broker, f"ssl.keystore.location={secret}")
            cases += [("join", "--config", file), ("mirror", "--mode", "link", *source, "--target-config", file),
                      ("lead", "--log-dir", self.work / "led", "--listen", "SSL://127.0.0.1:0",
                       "--config", self.file("ssl.keystore.location", secret)),
                      ("follow", *source, "--log-dir", self.work / "copy", "--config", self.file("http", secret)),
                      ("mirror", "--config", self.file("http", secret, True)),
                      ("backup", *source, "--to", self.work / "backup", "--config", self.file("http", secret))]
        self.assert_hidden([(words,) for words in cases])

    def test_a_key_is_hidden_however_it_is_given(self):
        cases = []
        for secret, name in itertools.product(RECOGNISED.values(), ("ssl.keystore.location", "ssl.keystore.certificate.chain", "client.id")):
            follow = ("config", "follow", "-X", "security.protocol=SSL")
            providers = self.write(f"file{next(self.numbers)}", "key=" + secret.replace("\n", "\\n"))
            cases += [((*follow, "-X", f"{name}={secret}"),), (follow, {"SLIPSTREAM_" + name.upper().replace(".", "_"): secret}),
                      *(((*follow, "--config", self.file(name, value)), {"KEY": secret})
                        for value in ("${env:KEY}", f"${{file:{providers}:key}}", secret.replace("\n", "\\n"), secret))]
        for secret in RECOGNISED.values():
            cases += [(words,) for words in (("follow", "--config", secret), ("mirror", f"--source-config={secret}"), ("follow", "-X", secret),
                                             ("config", "mirror", "--topic-prefix", secret), ("lead", f"--config={secret}"))]
        self.assert_hidden(cases)

    def test_the_error_shows_the_reference_and_asks_for_a_path(self):
        for command in "follow", "mirror":
            self.assert_one_line(EXIT_USAGE, [self.reference("pem"), "a path is wanted"], "config", command, "--config",
                                 self.file("ssl.keystore.location", self.reference("pem"), command == "mirror"))
