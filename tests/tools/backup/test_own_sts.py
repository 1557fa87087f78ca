"""A store such as MinIO has its own STS, with the same private CA."""

import http.server
import ssl
import threading

from tests.support.program_runs import EXIT_AUTHENTICATION, ProgramTestCase, make_certificates


class RefusingSts(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response_only(403)
        self.send_header("Content-Length", "0")
        self.end_headers()


class OwnStsTest(ProgramTestCase):
    def test_it_is_trusted_with_the_ca_of_the_store(self):
        certificates, context = make_certificates(self.work / "certificates"), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificates / "server.pem", certificates / "server.key")
        server = http.server.HTTPServer(("127.0.0.1", 0), RefusingSts)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        (token := self.work / "token").write_text("token")
        environment = ["env", "-i", f"HOME={self.work}", "AWS_EC2_METADATA_DISABLED=true", f"AWS_WEB_IDENTITY_TOKEN_FILE={token}",
                       f"AWS_ENDPOINT_URL=https://127.0.0.1:{server.server_port}"]
        for ca, words in (("ca.pem", "responds 403"), ("foreign.pem", "cannot be reached")):
            (config := self.work / "east.properties").write_text(f"to=s3://bucket/east\ns3.ca.location={certificates / ca}\n")
            self.assertIn(words, self.check(EXIT_AUTHENTICATION, "backup", "list", "--config", config, prefix=environment).stderr)
