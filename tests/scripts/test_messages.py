"""No code decides by the words of our own messages: log/base/trouble.h and session/wire/error_status.h say what an error is."""

import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
NO_PRODUCT = ("tests", "bench", "examples", "build")
MESSAGE = r"[\w.>()\[\]*-]*(?:\bmessage\(\)|\breason\b(?:\(\))?|\b(?:notice|event)(?:\.|->)text)"
WORDS = r'(?:"[^"]|k[A-Z]\w*\s*[,;)|&]|KafkaErrorName)'  # a partition's name in front of a message may be removed
SEARCH = re.compile(rf"""
    (?:StrContains\w*|regex_search|regex_match)\(\s*(?:absl::\w+\()?{MESSAGE}
  | (?:StartsWith|EndsWith)\w*\(\s*{MESSAGE},\s*{WORDS}
  | {MESSAGE}\.(?:r?find|contains|starts_with|ends_with)\(\s*{WORDS}
  | {MESSAGE}\s*[!=]=\s*{WORDS}""", re.VERBOSE)


class MessagesTest(unittest.TestCase):
    def test_no_code_searches_a_message(self):
        sources = [path for folder in ROOT.iterdir() if folder.is_dir() and not folder.name.startswith((".", *NO_PRODUCT))
                   for path in folder.rglob("*") if path.suffix in (".cc", ".h")]
        self.assertGreater(len(sources), 1000)
        texts = ((path, path.read_text()) for path in sources)
        found = [f"{path.relative_to(ROOT)}: {line.strip()}" for path, text in texts for line in text.splitlines()
                 if any(word in line for word in ("message()", "reason", "text")) and SEARCH.search(line)]
        self.assertEqual(found, [])

    def test_each_way_of_searching_is_recognised(self):
        for message in ("why.message()", "copy->trouble.why().message()", "partition.reason", "notice.text"):
            for search in ("absl::StrContains({}, words)", 'absl::StartsWith({}, "gap")', '{}.find("gap") != npos',
                           "absl::EndsWith({}, KafkaErrorName(error))", "if ({} == kNoLeader)"):
                self.assertRegex(search.format(message), SEARCH)
