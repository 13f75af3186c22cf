# SPDX-License-Identifier: BSD-2-Clause
"""Computes the states in which a power cut may leave a folder, from a trace of all system calls
that changed it.

Each write since the file's last sync may or may not have reached the disk, in any order, and the
last one may be partial. A write through a descriptor with O_DSYNC is on the disk once the call
returns. The same holds for names that were created, renamed or removed since the folder's last
sync. Writes that were unsynced when a sync failed may never reach the disk, whatever a later sync
returns."""
import os

import faulty

SURE, OPEN, DOUBTFUL = range(3)
SECTOR = 512
CUTS = (1, SECTOR, 2048, 4096)


class File:
    """One file in the trace. base: its contents that are surely on the disk; log: the later writes,
    as [offset, bytes, state]."""

    def __init__(self):
        self.base, self.log = bytearray(), []

    def sync(self, good):
        for one in self.log:
            if one[2] == OPEN:
                one[2] = SURE if good else DOUBTFUL
        while self.log and self.log[0][2] == SURE:
            apply(self.base, *self.log.pop(0)[:2])

    def open_writes(self):
        return [one for one in self.log if one[2] != SURE]

    def image(self, kept, extra=()):
        """The file's contents if, of the unsynced writes, only those in `kept` reached the disk.
        extra: (offset, bytes) pairs to write last."""
        data = bytearray(self.base)
        held = set(map(id, kept))
        for one in self.log:
            if one[2] == SURE or id(one) in held:
                apply(data, *one[:2])
        for one in extra:
            apply(data, *one)
        return data


def apply(data, offset, piece):
    if piece is None:  # an ftruncate
        del data[offset:]
        data.extend(bytes(offset - len(data)))
        return
    if len(data) < offset + len(piece):
        data.extend(bytes(offset + len(piece) - len(data)))
    data[offset:offset + len(piece)] = piece


class Disk:
    """The folder after the first entries of a trace."""

    def __init__(self):
        self.files, self.names, self.moves = {}, {}, []
        self.commits = []  # (end time, inode) of each transaction

    def take(self, entry):
        done = entry.error == 0
        file = self.files.get(entry.inode)
        if entry.kind == faulty.OPEN and done:
            self.opened(entry)
        elif entry.kind == faulty.WRITE and entry.data and file:
            self.written(entry, file)
        elif entry.kind == faulty.TRUNCATE and done and file:
            file.log.append([entry.offset, None, OPEN])
        elif entry.kind in (faulty.FSYNC, faulty.FDATASYNC):
            self.synced(entry, file)
        elif entry.kind in (faulty.RENAME, faulty.UNLINK) and done:
            self.moves.append((entry.name, entry.other))

    def opened(self, entry):
        if entry.flags & os.O_DIRECTORY or entry.inode in self.files:
            return
        self.files[entry.inode] = File()
        self.moves.append((entry.inode, entry.name))

    def written(self, entry, file):
        file.log.append([entry.offset, bytes(entry.data), OPEN])
        if entry.flags & os.O_DSYNC and entry.error == 0:
            file.log[-1][2] = SURE
            if len(file.log) == 1:
                file.sync(True)
            self.commits.append((entry.end, entry.inode))

    def synced(self, entry, file):
        if file:
            file.sync(entry.error == 0)
        elif entry.error == 0:  # the folder
            self.names = moved(self.names, self.moves)
            self.moves = []

    def begun_before(self):
        """The end time of the second-to-last transaction, in the file that a start would read. The
        last transaction has all changes from before that time, if the same process received
        them."""
        inode = self.names.get("state")
        for at in range(len(self.commits) - 1, 0, -1):
            if self.commits[at][1] == inode:
                return self.commits[at - 1][0]
        return 0

    def unsure(self):
        return [one for file in self.files.values() for one in file.open_writes()]

    def write(self, folder, kept, moves, torn=None):
        """Writes this crash state into a folder. torn: (inode, [(offset, bytes), …]), the pieces of
        the next write that reached the disk."""
        for name, inode in moved(self.names, moves).items():
            extra = torn[1] if torn and torn[0] == inode else ()
            (folder / name).write_bytes(self.files[inode].image(kept, extra))


def moved(names, moves):
    """The names after some moves. A move is (inode, name) for a new file, (old, new) for a renamed
    one, (name, "") for a removed one."""
    names = dict(names)
    for what, to in moves:
        if isinstance(what, int):
            names[to] = what
        elif what in names:
            inode = names.pop(what)
            if to:
                names[to] = inode
    return names


def is_write(entry):
    return entry is not None and entry.kind == faulty.WRITE and len(entry.data) > 0


def torn_pieces(rng, entry):
    """A part of a write: its first bytes, or some of its sectors."""
    data, how = bytes(entry.data), rng.randrange(len(CUTS) + 2)
    if how <= len(CUTS):
        cut = CUTS[how] if how < len(CUTS) else rng.randrange(len(data) + 1)
        return [(entry.offset, data[:cut])]
    first = entry.offset // SECTOR * SECTOR
    pieces = []
    for at in range(first, entry.offset + len(data), SECTOR):
        start, end = max(at, entry.offset), min(at + SECTOR, entry.offset + len(data))
        if rng.random() < 0.5:
            pieces.append((start, data[start - entry.offset:end - entry.offset]))
    return pieces


def variants(rng, disk, following):
    """Yields the possible kinds of crash state at one moment: (kind, kept writes, moves, torn).
    following: the call that was in progress."""
    writes, moves = disk.unsure(), disk.moves
    yield "prefix", writes, moves, None
    if writes or moves:
        yield "nothing unsynced", [], [], None
    if writes:
        lost = rng.choice(writes)
        yield "one omitted", [one for one in writes if one is not lost], moves, None
        some = rng.sample(writes, rng.randrange(len(writes) + 1))
        yield "subset", some, [move for move in moves if rng.random() < 0.5], None
    elif moves:
        yield "subset", [], [move for move in moves if rng.random() < 0.5], None
    if is_write(following):
        some = writes if following.flags & os.O_DSYNC or rng.random() < 0.5 else \
            rng.sample(writes, rng.randrange(len(writes) + 1))
        yield "torn", some, moves, (following.inode, torn_pieces(rng, following))
