"""Token endpoints that differ from the usual ones. All commands log in by the same code."""

from tests.support.program_runs import EXIT_DONE, EXIT_USAGE
from tests.system.hosted.moves import MoveTestCase
from tests.system.hosted.stand_ins import token_server


class TokenServerTest(MoveTestCase):
    def follow(self, url, expected=EXIT_DONE):
        client = self.file("client.properties", "security.protocol=SASL_PLAINTEXT", "sasl.mechanisms=OAUTHBEARER", "sasl.oauthbearer.method=oidc",
                           f"sasl.oauthbearer.token.endpoint.url={url}", "sasl.oauthbearer.client.id=unused", "sasl.oauthbearer.client.secret=unused")
        return self.check(expected, "follow", "--bootstrap-server", self.source.proxy.address, "--topic", "orders", "--log-dir", self.path("copy"),
                          "--until", "caught-up", "--config", client, prefix=("env", "no_proxy=*"))

    def test_the_local_server_of_google_needs_no_scheme(self):
        with token_server(self.source.proxy, "access_token") as port:
            self.follow(f"localhost:{port}")
            self.assertIn("is no URL", self.follow(f"127.0.0.2:{port}", EXIT_USAGE).stderr)

    def test_an_id_token_stands_for_a_missing_access_token(self):
        with token_server(self.source.proxy, "id_token") as port:
            self.follow(f"http://127.0.0.1:{port}/token")
