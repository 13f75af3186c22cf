# SPDX-License-Identifier: BSD-2-Clause
"""A part of user_day.py: the sandboxes of dht's units, with all their drop-ins applied."""
import re

SANDBOX = re.compile(
    r"(Protect|Private|Restrict|SystemCall|Device|IPAddress|SocketBind|Limit).*"
    r"|(ReadWrite|ReadOnly|Inaccessible|Exec|NoExec|Bind|BindReadOnly)Paths"
    r"|(Root|Runtime|State|Cache|Logs|Configuration)Directory(Mode|Preserve)?"
    r"|User|Group|DynamicUser|SupplementaryGroups|UMask|CapabilityBoundingSet|AmbientCapabilities"
    r"|SecureBits|NoNewPrivileges|MemoryDenyWriteExecute|LockPersonality|KeyringMode|RemoveIPC"
    r"|TemporaryFileSystem|ProcSubset|MountFlags|KillMode|NotifyAccess")


def names(system, verb, *options):
    """The services of dht that a verb of systemctl lists."""
    run = system.run("systemctl", verb, "--plain", "--no-legend", *options, "dht*.service")
    return [line.split()[0] for line in run.stdout.splitlines()]


def invocations(system):
    """Returns {unit: id} for the services that run. Each start has a new id."""
    return {unit: system.show(unit, "InvocationID")["InvocationID"]
            for unit in names(system, "list-units", "--state=running")}


def sandbox(system, unit):
    """Yields (setting, value). A setting may have several lines, and its words have no order."""
    settings = {}
    for line in system.run("systemctl", "show", "--all", unit).stdout.splitlines():
        name, _, value = line.partition("=")
        if SANDBOX.fullmatch(name):
            settings.setdefault(name, []).extend(value.split())
    # The filter has hundreds of words, in which a reader would not find the difference.
    calls = settings.pop("SystemCallFilter")
    effect = "denied" if any(call.startswith("~") for call in calls) else "allowed"
    for call in filter(None, (call.lstrip("~") for call in calls)):
        yield f"system call {call}", effect
    for name, words in settings.items():
        yield name, " ".join(sorted(words)) or "(empty)"


def sandboxes(system):
    """Returns {what: value} for each installed unit, and for each instance that is loaded."""
    installed = [unit.replace("@.", "@any.") for unit in names(system, "list-unit-files")]
    return {f"{unit}: {name}": value for unit in {*installed, *names(system, "list-units")}
            for name, value in sandbox(system, unit)}
