"""An OAuth client's secret that changes while a command runs."""

import base64
import http.server
import json
import threading

from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_DONE, ProgramTestCase, wait_until
from tests.support.proxy import Proxy
from tests.support.troubles import check_logins


class TokenHandler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        secret = base64.b64decode(self.headers["Authorization"].split()[1]).decode().split(":")[1]
        is_right = secret == self.server.secret
        self.server.seen.append((secret, is_right))
        body = json.dumps({"access_token": "token", "expires_in": 2} if is_right else {"error": "invalid_client"}).encode()
        self.send_response(200 if is_right else 401)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class ClientSecretTest(ProgramTestCase):
    def test_a_refused_secret_is_read_again(self):
        tokens = http.server.ThreadingHTTPServer(("127.0.0.1", 0), TokenHandler)
        tokens.secret, tokens.seen = "canary-old", []
        threading.Thread(target=tokens.serve_forever, daemon=True).start()
        self.addCleanup(tokens.server_close)
        self.addCleanup(tokens.shutdown)
        proxy, port = Proxy(), free_port_range(1)
        self.addCleanup(proxy.close)
        proxy.rules = check_logins(lambda _: None)
        proxy.connect_to(port)
        self.lead("source", "--advertise", proxy.address, "--generate", "orders:1:10kB", listen=f"127.0.0.1:{port}")
        (self.work / "secret").write_text("canary-old")
        (self.work / "client").write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.client.id=copy\n"
                                          "sasl.oauthbearer.token.endpoint.url=http://127.0.0.1:1/replaced-by-the-flag\n"
                                          f"sasl.oauthbearer.client.secret=${{dir:{self.work}:secret}}\n")
        run = self.start("follow", "--bootstrap-server", proxy.address, "--topic", "orders", "--log-dir", self.work / "copy",
                         "--config", self.work / "client", "--format", "json",
                         "-X", f"sasl.oauthbearer.token.endpoint.url=http://127.0.0.1:{tokens.server_port}/token")
        self.wait_while_running(run, lambda: self.last_progress(run, "caught_up"), "the copy", step=0.1)
        (self.work / "secret").write_text("canary-new")
        tokens.secret = "canary-new"
        wait_until(lambda: tokens.seen[-2:] == [("canary-new", True)] * 2, lambda: f"{tokens.seen}\n{run}")
        self.assertEqual(run.terminate(), EXIT_DONE, run)
        self.assertNotIn("canary", run.output)
