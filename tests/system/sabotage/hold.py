"""Stops a job at an offset until an act is done."""

import threading


class Hold:
    """Keeps the records from an offset on away from a job."""

    def __init__(self):
        self.offset = None  # None: all records pass
        self.is_reached = False  # the job has asked for records that are held
        self._moved = threading.Condition()

    def move_to(self, offset):
        with self._moved:
            self.offset, self.is_reached = offset, False
            self._moved.notify_all()

    def holds(self, offset, seconds=0):
        """Waits at most `seconds` until the offset may pass. Returns True if it still may not."""
        def passes():
            return self.offset is None or offset < self.offset

        with self._moved:
            self.is_reached |= not passes()
            return not self._moved.wait_for(passes, seconds)
