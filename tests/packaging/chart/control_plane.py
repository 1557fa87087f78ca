"""A control plane of Kubernetes on loopback: etcd, the API server and the controller manager. It has no node, so no pod starts."""

import contextlib
import json
import pathlib
import subprocess
from typing import Any

from tests.support.ports import free_port_range
from tests.support.program_runs import make_certificates, wait_until

NAMESPACE = "copies"
CONTROLLERS = "deployment-controller,replicaset-controller,statefulset-controller,job-controller"


class ControlPlane(contextlib.ExitStack):
    """Its namespace enforces the `restricted` level of Pod Security. Leaving the `with` block ends all processes."""

    def __init__(self, directory: pathlib.Path) -> None:
        super().__init__()
        self._directory = directory
        self._config = directory / "kubeconfig"

    def start(self) -> None:
        keys = make_certificates(self._directory)
        etcd, peers = (f"http://127.0.0.1:{free_port_range(1)}" for _ in range(2))
        port = free_port_range(1)
        (keys / "tokens").write_text("test-token,test,1,system:masters\n")
        signing = keys / "accounts.key"
        subprocess.run(["openssl", "genrsa", "-out", signing, "2048"], check=True, capture_output=True)
        self._config.touch(0o600)
        self._config.write_text(json.dumps({
            "current-context": "test", "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test", "namespace": NAMESPACE}}],
            "clusters": [{"name": "test", "cluster": {"server": f"https://127.0.0.1:{port}", "certificate-authority": str(keys / "ca.pem")}}],
            "users": [{"name": "test", "user": {"token": "test-token"}}]}))
        self._spawn("etcd", f"--data-dir={keys}/etcd", "--unsafe-no-fsync", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}",
                    f"--listen-peer-urls={peers}", f"--initial-advertise-peer-urls={peers}", f"--initial-cluster=default={peers}")
        self._spawn("kube-apiserver", f"--etcd-servers={etcd}", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", f"--secure-port={port}",
                    "--endpoint-reconciler-type=none", f"--tls-cert-file={keys}/server.pem", f"--tls-private-key-file={keys}/server.key",
                    f"--token-auth-file={keys}/tokens", "--service-account-issuer=https://127.0.0.1", f"--service-account-key-file={signing}",
                    f"--service-account-signing-key-file={signing}", "--service-cluster-ip-range=192.0.2.0/24")
        wait_until(lambda: self.call("kubectl", "get", "--raw=/readyz", check=False).returncode == 0, f"the API server; see {keys}", 300, 2)
        self._spawn("kube-controller-manager", f"--kubeconfig={self._config}", "--secure-port=0", "--leader-elect=false",
                    f"--controllers={CONTROLLERS}")
        self.apply({"apiVersion": "v1", "kind": "Namespace",
                    "metadata": {"name": NAMESPACE, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})

    def call(self, program: str, *args: object, text: str = "", check: bool = True) -> subprocess.CompletedProcess[str]:
        """Runs kubectl or helm."""
        cache = f"--cache-dir={self._directory}/cache" if program == "kubectl" else f"--repository-cache={self._directory}/cache"
        done = subprocess.run([program, f"--kubeconfig={self._config}", cache, *map(str, args)],
                              input=text, text=True, capture_output=True, timeout=300)
        assert not check or done.returncode == 0, done.stderr
        return done

    def apply(self, *resources: dict[str, Any]) -> None:
        self.call("kubectl", "apply", "--filename=-", text=json.dumps({"apiVersion": "v1", "kind": "List", "items": resources}))

    def get(self, *what: str) -> Any:
        return json.loads(self.call("kubectl", "get", *what, "--output=json").stdout)

    def define_kinds(self, group: str, *kinds: str) -> None:
        """Adds kinds of resources that take any content."""
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        self.apply(*({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": f"{kind.lower()}s.{group}"},
                      "spec": {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": f"{kind.lower()}s"},
                               "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}} for kind in kinds))
        self.call("kubectl", "wait", "--for=condition=Established", "--all", "crd", "--timeout=120s")

    def _spawn(self, program: str, *args: str) -> None:
        with open(self._directory / f"{program}.log", "wb") as log:
            process = subprocess.Popen([program, *args], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.callback(process.wait)
        self.callback(process.kill)
