"""What the tests of this folder share: embedded leaders, and files of settings."""


from tests.support.program_runs import ProgramTestCase


def variables(**values):
    return {"prefix": ["env", *(f"SLIPSTREAM_{name}={value}" for name, value in values.items())]}


class WithLeadersTestCase(ProgramTestCase):
    def write(self, name, *lines):
        (self.work / name).write_text("\n".join(lines))
        return self.work / name
