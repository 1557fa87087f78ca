"""SSL_CERT_FILE and SSL_CERT_DIR name the system's CAs, for brokers and for HTTPS alike."""

import http.server
import os
import shutil
import ssl
import subprocess
import threading

from tests.support.program_runs import EXIT_AUTHENTICATION, EXIT_DONE, ProgramTestCase, make_certificates


class StoreWithoutBuckets(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = b"<Error><Code>NoSuchBucket</Code></Error>"
        self.wfile.write(b"HTTP/1.0 404 Not Found\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))


class SystemCasTest(ProgramTestCase):
    @classmethod
    def set_up_class(cls):
        files = cls.certificates = make_certificates(cls.work / "certificates")
        hashed = cls.work / "hashed"
        hashed.mkdir()
        shutil.copy(files / "ca.pem", hashed)
        subprocess.run(["openssl", "rehash", hashed], check=True)
        cls.is_trusted_with = {f"SSL_CERT_FILE={files}/ca.pem": True, f"SSL_CERT_DIR={cls.work}/missing:{hashed}": True,
                               f"SSL_CERT_FILE={files}/foreign.pem": False, f"SSL_CERT_FILE={files}/missing.pem": False, "SSL_CERT_DIR=": False}

    def test_a_broker_is_trusted_by_the_variables(self):
        server, client = self.work / "lead.properties", self.work / "client.properties"
        server.write_text(f"ssl.keystore.location={self.certificates}/server.p12\nssl.keystore.password=canary-key-password\n")
        client.write_text("security.protocol=SSL\n")
        lead = self.lead("led", "--config", server, listen="SSL://127.0.0.1:0")
        address = lead.address
        for variable, is_trusted in self.is_trusted_with.items():
            with self.subTest(variable):
                self.check(EXIT_DONE if is_trusted else EXIT_AUTHENTICATION, "doctor", "--bootstrap-server", address, "--config", client,
                           prefix=("env", variable))

    def test_a_store_is_trusted_by_the_variables(self):
        store = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), StoreWithoutBuckets))
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.certificates / "server.pem", self.certificates / "server.key")
        store.socket = tls.wrap_socket(store.socket, server_side=True)
        threading.Thread(target=store.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(store.shutdown)
        environment = ("env", "-i", f"AWS_ENDPOINT_URL=https://127.0.0.1:{store.server_port}", "AWS_ACCESS_KEY_ID=id", "AWS_SECRET_ACCESS_KEY=key",
                       "AWS_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true", f"AWS_CONFIG_FILE={os.devnull}")
        for variable, is_trusted in self.is_trusted_with.items():
            with self.subTest(variable):
                run = self.start("backup", "list", "s3://bucket/east", prefix=(*environment, variable))
                run.wait()
                self.assertIn("create the bucket" if is_trusted else "name the file with its CA", run.stderr)
