"""Single commands and files of a guide, for tests that choose their own order. Only addresses and paths are replaced."""

import re
import shlex

from tests.support.program_runs import program
from tests.system.guides.pages import steps_of
from tests.system.kafka.kafka_cluster import KAFKA

# The programs that a guide may call, and how they are run here.
PROGRAMS = {
    "slipstream": [program()], "cp": ["cp"], "rm": ["rm"],
    "kafka-configs": [KAFKA, "--version", "4.4.0", "configs"],
    "kafka-topics": [KAFKA, "--version", "4.4.0", "topics"],
    "kafka-streams-application-reset": [KAFKA, "--version", "4.4.0", "run", "org.apache.kafka.tools.StreamsResetter"]}


def files_of(guide):
    return [step.text for step in steps_of(guide) if step.file is not None]


def commands_of(guide):
    return [step.text for step in steps_of(guide) if step.file is None]


def with_places(text, places):
    """places: what stands for each address and path of the guide. One that is missing is an error, so that nothing leaves this machine."""
    return re.sub(r"\b[a-z]+\d:\d+|(?<=[ =])/[\w/]+", lambda place: str(places[place[0]]), text)


def shell_line(command, places, directory):
    """Returns what `sh -c` runs, in `directory`, for a command of a guide."""
    name, arguments = command.split(" ", 1)
    return f"cd {shlex.quote(str(directory))} && exec {shlex.join(map(str, PROGRAMS[name]))} {with_places(arguments, places)}"
