"""The usual first mistakes, with each command that needs no Kafka to meet them."""

import itertools

from tests.support.first_mistakes import WRITERS, FirstMistakes
from tests.support.program_runs import EXIT_DONE, ProgramTestCase
from tests.support.proxy import Proxy
from tests.support.troubles import TOPIC_AUTHORIZATION_FAILED, refuse_writes
from tests.system.kafka.harness import write_config


class FirstMistakesTest(FirstMistakes, ProgramTestCase):
    def test_another_name_of_a_broker_gets_no_warning(self):
        run = self.check(EXIT_DONE, "follow", "--bootstrap-server", self.places["GOOD"].replace("127.0.0.1", "localhost"), "--topic", "orders",
                         "--log-dir", self.work / "copy", "--until", "caught-up")
        self.assertNotIn("advertise", run.stderr)

    def test_a_target_without_permission(self):
        for number, writer in enumerate(WRITERS):
            proxy = Proxy()
            self.addCleanup(proxy.close)
            self.lead(str(number), "--auto-create", proxy=proxy)
            proxy.rules = refuse_writes(TOPIC_AUTHORIZATION_FAILED)
            self.assert_all_say("allow this client to WRITE", proxy.address, commands=[writer])

    def test_a_controller_with_tls_or_a_login(self):
        """A broker's file has no security.protocol."""
        commands = ("join", "--config"), ("mirror", "--mode", "link", "--source", self.places["GOOD"], "--topic", "orders", "--target-config")
        for command, controller in itertools.product(commands, (self.lead_with_tls(), self.lead_with_a_login())):
            with self.subTest(command[0]):
                run = self.start(*command, write_config(self.work, f"broker-{next(self.numbers)}", controller.address, 100))
                self.addCleanup(run.kill)
                run.wait_for_output("the entry for CONTROLLER of listener.security.protocol.map")
