"""What the tests of this folder share: embedded leaders, and files of settings."""


from tests.support.program_runs import ProgramTestCase


def variables(**values):
    return {"prefix": ["env", *(f"SLIPSTREAM_{name}={value}" for name, value in values.items())]}


class WithLeadersTestCase(ProgramTestCase):
    @classmethod
    def lead(cls, name, *flags, listen="127.0.0.1:0"):
        """Returns its HOST:PORT."""
        return cls.start("lead", "--log-dir", cls.work / name, "--listen", listen, *flags).wait_for_output(r"listening on \S*?(127\S+)")[1]

    def write(self, name, *lines):
        (self.work / name).write_text("\n".join(lines))
        return self.work / name
