"""A headless Chromium, spoken to over a pipe with its DevTools protocol. Needs the standard library only."""

import fcntl
import json
import os
import select
import signal
import subprocess
import time


class Browser:
    """One page in one browser. close() ends it."""

    def __init__(self, directory, dark=False):
        to_browser, self._write = os.pipe()
        self._read, from_browser = os.pipe()
        # Chromium reads from descriptor 3 and writes to 4; numbers above 9 cannot get in the way of those.
        inner = [fcntl.fcntl(descriptor, fcntl.F_DUPFD, 10) for descriptor in (to_browser, from_browser)]
        os.close(to_browser)
        os.close(from_browser)
        self._log = open(os.path.join(directory, "chromium.log"), "wb")
        self.process = subprocess.Popen(
            ["bash", "-c", f'exec "$@" 3<&{inner[0]} 4>&{inner[1]}', "bash", "chromium", "--headless", "--no-sandbox",
             "--disable-gpu", "--disable-dev-shm-usage", "--disable-background-networking", "--no-first-run",
             "--window-size=1300,850", f"--user-data-dir={directory}/chromium", "--remote-debugging-pipe",
             *(["--force-dark-mode"] if dark else []), "about:blank"],
            pass_fds=inner, stdin=subprocess.DEVNULL, stdout=self._log, stderr=self._log, start_new_session=True)
        for descriptor in inner:
            os.close(descriptor)
        self._rest = b""
        self._last_id = 0
        self._session = None
        page = next(each for each in self.call("Target.getTargets")["targetInfos"] if each["type"] == "page")
        self._session = self.call("Target.attachToTarget", targetId=page["targetId"], flatten=True)["sessionId"]
        self.call("Page.enable")

    def call(self, method, **parameters):
        self._last_id += 1
        message = {"id": self._last_id, "method": method, "params": parameters}
        if self._session:
            message["sessionId"] = self._session
        os.write(self._write, json.dumps(message).encode() + b"\0")
        while True:
            answer = self._receive()
            if answer.get("id") == self._last_id:
                if "error" in answer:
                    raise RuntimeError(f"{method}: {answer['error']}")
                return answer["result"]

    def _receive(self, seconds=60):
        deadline = time.monotonic() + seconds
        while b"\0" not in self._rest:
            if not select.select([self._read], [], [], max(0, deadline - time.monotonic()))[0]:
                raise TimeoutError(f"Chromium does not respond within {seconds} s")
            received = os.read(self._read, 1 << 20)
            if not received:
                raise ConnectionError(f"Chromium has ended; see {self._log.name}")
            self._rest += received
        message, self._rest = self._rest.split(b"\0", 1)
        return json.loads(message)

    def open(self, address):
        self.call("Page.navigate", url=address)

    def run(self, script):
        """Returns the value of a JavaScript expression; waits for a promise."""
        result = self.call("Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True)
        if "exceptionDetails" in result:
            raise RuntimeError(f"{script}: {result['exceptionDetails']}")
        return result["result"].get("value")

    def press(self, key, text=""):
        """Presses a key, as a person does: the element with the focus gets it."""
        code = {"Tab": 9, "Enter": 13}.get(key, ord(key[0].upper()))
        text = {"Enter": "\r"}.get(key, text)
        self.call("Input.dispatchKeyEvent", type="keyDown" if text else "rawKeyDown", key=key, text=text,
                  windowsVirtualKeyCode=code)
        self.call("Input.dispatchKeyEvent", type="keyUp", key=key, windowsVirtualKeyCode=code)

    def type(self, text):
        for letter in text:
            self.press(letter, letter)

    def close(self):
        os.killpg(self.process.pid, signal.SIGKILL)  # its children write to the directory too
        self.process.wait()
        os.close(self._write)
        os.close(self._read)
        self._log.close()
