"""The logins of Amazon MSK. A stand-in for its brokers keeps what it is shown, and AWS's own libraries sign the same again."""

import base64
import json
import time
import urllib.parse
import urllib.request

from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_AUTHENTICATION, EXIT_DONE, ProgramTestCase, wait_until
from tests.system.kafka.login_servers import AwsKeyServer, MskGate, signed_by_aws
from tests.system.kafka.secrets_in_memory import memory_for_core_files

REGION = "eu-west-1"
KEY_SECONDS = 4
OWN_KEYS = ("AKIDOFPROFILE", "canary/of+the-profile", None)
MODULE = "software.amazon.msk.auth.iam"
AS_DOCUMENT = ("sasl.mechanism=AWS_MSK_IAM", f"sasl.client.callback.handler.class={MODULE}.IAMClientCallbackHandler")
AS_TOKEN = ("sasl.mechanism=OAUTHBEARER", f"sasl.login.callback.handler.class={MODULE}.IAMOAuthBearerLoginCallbackHandler")


class MskLoginTest(ProgramTestCase):
    def setUp(self):
        self.home = self.work / self.id().rpartition(".")[2]
        (self.home / ".aws").mkdir(parents=True)
        (self.home / ".aws" / "credentials").write_text("[backup]\naws_access_key_id = {}\naws_secret_access_key = {}\n".format(*OWN_KEYS))
        self.gate, self.aws = MskGate(session_seconds=2), AwsKeyServer(KEY_SECONDS)
        self.addCleanup(self.gate.close)
        self.addCleanup(self.aws.close)
        lead = self.lead(self.home / "led", "--advertise", self.gate.address, "--generate", "orders:2:1MB")
        self.addCleanup(lead.kill)
        self.gate.behind = lead.address

    def environment(self, *more):
        """Has nothing of the machine's own: no test finds its keys, or asks its metadata service."""
        return (
            "env",
            "-i",
            f"HOME={self.home}",
            "AWS_EC2_METADATA_DISABLED=true",
            f"AWS_REGION={REGION}",
            f"AWS_ENDPOINT_URL=http://{self.aws.address}",
            *more,
        )

    def client_args(self, form, options=""):
        config = self.home / f"{time.monotonic_ns()}.properties"
        config.write_text("\n".join(("security.protocol=SASL_PLAINTEXT", *form, f"sasl.jaas.config={MODULE}.IAMLoginModule required {options};")))
        return ("--bootstrap-server", self.gate.address, "--topic", "orders", "--config", config)

    def copy_once(self, code, form, options=""):
        run = self.check_secrets_stay_hidden(
            code,
            "follow",
            *self.client_args(form, options),
            "--log-dir",
            self.home / f"copy-{time.monotonic_ns()}",
            "--until",
            "caught-up",
            prefix=self.environment(),
        )
        return run

    def assert_signed_as_aws_does(self):
        """Returns the ids of the keys that have signed."""
        jobs, shown = [], []
        for login in list(self.gate.logins):
            if login.startswith("{"):
                fields = json.loads(login)
                shown.append(fields)
            else:
                token = login.removeprefix("n,,\x01auth=Bearer ").removesuffix("\x01\x01")
                fields = self.query_of(base64.urlsafe_b64decode(token + "==").decode())
                shown.append(token)
            keys = {**self.aws.keys, OWN_KEYS[0]: OWN_KEYS}[fields["x-amz-credential"].partition("/")[0]]
            jobs.append(
                {
                    "what": "document" if login.startswith("{") else "token",
                    "keys": keys,
                    "region": REGION,
                    "host": "127.0.0.1",
                    "time": fields["x-amz-date"],
                    "agent": fields["user-agent"],
                }
            )
        for job, ours, theirs in zip(jobs, shown, signed_by_aws(jobs)):
            if job["what"] == "document":
                theirs = {**self.query_of(theirs), "version": "2020_10_22", "host": job["host"], "user-agent": job["agent"]}
            self.assertEqual(ours, theirs)
        return {job["keys"][0] for job in jobs}

    @staticmethod
    def query_of(url):
        return {name.lower(): value for name, value in urllib.parse.parse_qsl(urllib.parse.urlsplit(url).query)}

    def test_both_forms_are_those_of_aws(self):
        for form in (AS_DOCUMENT, AS_TOKEN):
            self.assertEqual(self.copy_once(EXIT_DONE, form, 'awsProfileName="backup"').complaints, [])
        self.assertEqual({login[0] for login in self.gate.logins}, {"{", "n"})
        self.assertEqual(self.assert_signed_as_aws_does(), {OWN_KEYS[0]})

    def test_a_throttled_login_is_tried_again(self):
        self.gate.throttled = (1, 3, 5)
        self.assertEqual(self.copy_once(EXIT_DONE, AS_DOCUMENT, 'awsProfileName="backup"').complaints, [])

    def test_a_role_is_assumed(self):
        self.copy_once(EXIT_DONE, AS_TOKEN, 'awsProfileName="backup" awsRoleArn="arn:aws:iam::1:role/copy" awsStsRegion="us-west-2"')
        headers, body = self.aws.assumed[0]
        self.assertEqual(urllib.parse.parse_qs(body)["RoleArn"], ["arn:aws:iam::1:role/copy"])
        job = {
            "what": "sts",
            "keys": OWN_KEYS,
            "region": "us-west-2",
            "time": headers["X-Amz-Date"],
            "url": f"http://{self.aws.address}/",
            "type": headers["Content-Type"],
            "body": body,
        }
        self.assertEqual([headers["Authorization"]], signed_by_aws([job]))
        self.assertLessEqual(self.assert_signed_as_aws_does(), set(self.aws.keys))

    def test_keys_are_renewed_and_stay_out_of_core_files_and_metrics(self):
        page = f"127.0.0.1:{free_port_range(1)}"
        run = self.start(
            "follow",
            *self.client_args(AS_DOCUMENT),
            "--log-dir",
            self.home / "copy",
            "--http",
            page,
            prefix=self.environment(f"AWS_CONTAINER_CREDENTIALS_FULL_URI=http://{self.aws.address}/keys"),
        )
        wait_until(lambda: len({json.loads(login)["x-amz-security-token"] for login in list(self.gate.logins)}) > 6, "logins with seven keys")
        wait_until(lambda: b"canary" not in memory_for_core_files(run.process.pid), "no secret in the memory", step=0.3)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{page}/metrics") as metrics:
            self.assertNotIn(b"canary", metrics.read())
        self.assertEqual(run.terminate(), EXIT_DONE, run)
        self.assertEqual([line for line in run.stderr.splitlines() if "status on" not in line], [])
        self.assert_signed_as_aws_does()

    def test_each_mistake_names_its_step_and_remedy(self):
        self.assert_line_of_error(
            self.copy_once(EXIT_AUTHENTICATION, AS_DOCUMENT), ["found no keys for AWS", "profile 'default'", "AWS_EC2_METADATA_DISABLED"]
        )
        self.gate.refuses = True
        doctor = self.check(EXIT_AUTHENTICATION, "doctor", *self.client_args(AS_DOCUMENT, 'awsProfileName="backup"'), prefix=self.environment())
        for words in ("got the AWS keys of profile 'backup'", "Access denied", "kafka-cluster:Connect"):
            self.assertIn(words, " ".join(doctor.output.split()))
