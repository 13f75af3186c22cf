# SPDX-License-Identifier: BSD-2-Clause
"""The Python module, with real servers."""
import asyncio
import concurrent.futures
import gc
import math
import os
import pickle
import re
import shutil
import signal
import socket
import subprocess
import sys
import textwrap
import threading
import unittest
import unittest.mock

import fleet
import lab
from python_module import PATIENT, WHERE, dht, hashes


def places(providers):
    return sorted(map(str, providers))


# The start of a program whose client has had an answer, and whose server is silent from then on.
# received() waits until the server has got a request for a hash, and returns it with its sender.
SILENCED = """
import os, signal, socket, threading, time, dht
dht._direct.NEAR_US = dht._direct.LEASE_S = float("inf")
relay, server = socket.socket(type=socket.SOCK_DGRAM), socket.socket(type=socket.SOCK_DGRAM)
relay.bind(("{relay}", {port}))
server.connect(("{server}", {port}))
def received(one):
    while one not in (request := relay.recvfrom(2048))[0]:
        pass
    return request
def answer(request, sender):
    server.send(request)
    relay.sendto(server.recv(2048), sender)
def beside(call):
    threading.Thread(target=call).start()
def interrupt(one, handler):
    main, handlers = threading.get_ident(), [handler]
    def send():  # repeatedly, because Python misses a signal that comes just before it waits
        received(one)
        while handlers:
            signal.pthread_kill(main, signal.SIGINT)
            time.sleep(0.1)
    signal.signal(signal.SIGINT, lambda *args: handlers and handlers.pop()(*args))
    beside(send)
client = dht.Client("{relay}", timeout=60)
beside(lambda: answer(*received(b"first")))
client.get(b"first")
"""


class Module(lab.FolderTest):
    def setUp(self):
        super().setUp()
        patch = unittest.mock.patch.dict(os.environ, lab.clean_environment(
            XDG_CONFIG_HOME=str(self.folder), DHT_SERVER=self.server.address), clear=True)
        patch.start()
        self.addCleanup(patch.stop)
        self.client = self.open(**PATIENT)

    def open(self, *servers, **more):
        client = dht.Client(*servers, **more)
        self.addCleanup(client.close)
        return client

    def silent_server(self):
        silent, address = socket.socket(type=socket.SOCK_DGRAM), lab.address()
        self.addCleanup(silent.close)
        silent.bind((address, lab.PORT))
        return address

    def test_put_get_drop(self):
        one, other = hashes(2)
        self.assertEqual(self.client.put(one, ttl=60, **WHERE), (60, []))
        self.client.put([f"sha256:{one.hex()}"], ip="2001:db8::7", port=81)
        self.assertEqual(places(self.client.get(one.hex())), ["192.0.2.1:80", "[2001:db8::7]:81"])
        self.client.drop(one, ip="2001:db8::7", port=81)
        found = self.client.get_many(iter([other, one, other]))
        self.assertEqual([(key, places(value)) for key, value in found.items()],
                         [(other, []), (one, ["192.0.2.1:80"])])
        self.assertIn(found[one][0].ttl, range(1, 61))
        self.assertEqual((self.client.get_many([]), self.client.put([])), ({}, (0, [])))

    def test_many_providers_of_both_families(self):
        one, wanted = hashes(1)[0], {}
        for i in range(1, 101):
            ip, port = f"192.0.2.{i}" if i % 2 else f"2001:db8::{i}", 650 * i
            wanted[ip, port] = self.client.put(one, ip=ip, port=port, ttl=900 + i % 3 * 300).ttl
        with unittest.mock.patch.multiple(dht._values, ADDRESSES_KEPT=7):
            for found in self.client.get(one), self.client.get_many([one])[one]:
                self.assertCountEqual([(p.ip, p.port) for p in found], wanted)
                for p in found:
                    self.assertIn(wanted[p.ip, p.port] - p.ttl, range(300))
            self.assertLessEqual(len(dht._values._texts), 7)

    def with_the_shortcut_open(self, *servers):
        """Returns a client that takes the shortcut however busy the machine is."""
        patch = unittest.mock.patch.multiple(dht._direct, TRY_MS=60000, NEAR_US=math.inf,
                                             LEASE_S=math.inf)
        patch.start()
        self.addCleanup(patch.stop)
        client = self.open(*servers, **PATIENT)
        client.get(b"first")
        return client

    def test_a_single_call_does_not_need_the_client_s_thread(self):
        nobody, one, go = lab.address(), hashes(1)[0], threading.Event()
        client = self.with_the_shortcut_open(f"{nobody},{self.server.address}")
        held = client._engine.submit(lambda done: done.set_result(go.wait(lab.PATIENCE)))
        self.assertEqual(client.put(one, ttl=60, **WHERE), (60, []))
        self.assertEqual(places(client.get(one.hex())), ["192.0.2.1:80"])
        self.assertEqual(client.drop(one, **WHERE), (0, []))
        self.assertEqual(client.get(one), [])
        go.set()
        self.assertTrue(held.result())
        self.assertRaises(dht.Refused, client.put, one, ip="224.0.0.1")

    def test_single_calls_from_several_threads_leave_no_descriptor(self):
        def use(port):
            one = b"port %d" % port
            client.put(one, ip="192.0.2.1", port=port)
            return [provider.port for provider in client.get(one)]

        self.client.close()
        gc.collect()
        before = set(os.listdir("/proc/self/fd"))
        client, ports = self.with_the_shortcut_open(), range(1, 200)
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            self.assertEqual(list(pool.map(use, ports)), [[port] for port in ports])
        client.close()
        self.assertRaisesRegex(dht.Error, "closed", client.get, b"a")
        lab.wait_for(lambda: set(os.listdir("/proc/self/fd")) <= before, "all are closed")

    def test_more_than_a_slice_from_several_threads(self):
        many = hashes(17000)
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda i: self.client.put(many[i::4], **WHERE), range(4)))
        found = self.client.get_many(many)
        self.assertEqual(list(found), many)
        self.assertEqual({len(providers) for providers in found.values()}, {1})

    def test_bad_arguments_do_nothing(self):
        good = hashes(1)[0]
        for bad in (b"", bytes(65), "xyz", "aa\0bb", "\ud800"):
            self.assertRaises(ValueError, self.client.put, [good, bad])
        for more in ({"port": 65536}, {"port": -1}, {"ttl": 2**32}, {"ip": "192.0.2"}):
            self.assertRaises(ValueError, self.client.put, good, **more)
        self.assertRaises(TypeError, self.client.put, bytearray(good))
        self.assertRaises(ValueError, self.client.watch, [])
        self.assertRaises(ValueError, dht.Client, key=("short", b"key"))
        self.assertEqual(self.client.get(good), [])

    def test_errors_have_kinds(self):
        self.assertRaises(dht.Refused, self.client.put, b"a", ip="224.0.0.1")
        self.assertRaises(dht.Unavailable, dht.Client, "no-such-host..invalid")
        nobody = self.open(self.silent_server(), timeout=0.02, tries=1)
        self.assertRaises(dht.Unavailable, nobody.get_many, [b"a", b"b"])
        self.assertRaises(dht.Unavailable, nobody.keep, b"a")
        self.assertRaises(dht.Unavailable, next, nobody.watch(b"a"))
        nobody.close()
        self.assertRaisesRegex(dht.Error, "closed", nobody.get, b"a")

    def test_a_name_is_looked_up_again_at_the_next_call(self):
        async def calls():
            client = dht.AsyncClient()
            for call in (client.__aenter__, lambda: client.get(b"a"), lambda: client.keep(b"a"),
                         lambda: client.watch(b"a").__anext__()):
                with self.assertRaises(dht.Unavailable):
                    await call()
            os.environ["DHT_SERVER"] = self.server.address  # in place of a name that now resolves
            async with client:
                return await client.get(b"nobody's")

        os.environ["DHT_SERVER"] = "no-such-host..invalid"
        self.assertEqual(asyncio.run(asyncio.wait_for(calls(), lab.PATIENCE)), [])

    def test_a_client_without_an_address_ends_its_thread(self):
        before = set(threading.enumerate())
        closed, forgotten = (dht.AsyncClient("no-such-host..invalid") for _ in range(2))
        asyncio.run(asyncio.wait_for(closed.close(), lab.PATIENCE))
        del forgotten
        try:
            dht.Client("no-such-host..invalid")
        except dht.Unavailable:  # its traceback holds the client
            lab.wait_for(lambda: set(threading.enumerate()) <= before, "the threads end")

    def test_a_call_that_is_done_in_part(self):
        server = self.other_server({"records": {"max_providers_per_hash": 1}})
        client = self.open(server.address, **PATIENT)
        client.put(b"taken", port=1)
        with self.assertRaises(dht.PartialError) as caught:
            client.put([b"free", b"taken"], port=2, ttl=60)
        error = pickle.loads(pickle.dumps(caught.exception))
        self.assertEqual((list(error.failed), error.result.ttl), ([b"taken"], 60))
        self.assertIsInstance(error.failed[b"taken"], dht.Refused)

    def test_client_ini_and_its_key(self):
        key, ini = hashes(1)[0], self.folder / "dht/client.ini"
        ini.parent.mkdir()
        (ini.parent / "key").touch(0o600)
        (ini.parent / "key").write_text(f"me {key.hex()}\n")
        server = self.other_server(
            {"clients": {"require_auth": True, "keys_file": str(ini.parent / "key")}})
        ini.write_text(f"[profile lab]\nserver = {server.address}\nkey = key\n")
        self.open(profile="lab").put(b"a", **WHERE)
        self.assertEqual(len(self.open(server.address, key=("me", key)).get(b"a")), 1)
        self.assertRaises(dht.Refused, self.open(server.address).put, b"a")
        ini.write_text("[default]\nservr = a\n")
        self.assertRaisesRegex(dht.ConfigError, "client.ini:2: 'servr' .* server", dht.Client)

    def test_watch_what_is_kept(self):
        first, second = hashes(2)
        with self.client.keep(first, **WHERE) as kept, self.client.watch([first, second]) as watch:
            self.assertEqual(next(watch)[:2], ("appeared", first))
            self.assertIsNone(watch.next(timeout=0))
            self.assertEqual(kept.add(second).hashes, 2)
            self.assertEqual(next(watch)[:2], ("appeared", second))
            kept.remove(first)
            self.assertEqual(next(watch)[:2], ("withdrawn", first))
            self.assertEqual((first in kept, second in kept), (False, True))
        self.assertEqual((list(watch), self.client.get(second)), ([], []))
        self.assertRaisesRegex(dht.Error, "closed", kept.add, first)
        kept.close()

    def test_closing_ends_what_waits(self):
        client = self.open(self.silent_server(), timeout=60)
        watch = client.watch(b"a")
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            calls = [pool.submit(client.get, b"a"), pool.submit(client.keep, b"a")]
            client.close()
            for call in calls:
                self.assertIsInstance(call.exception(lab.PATIENCE), dht.Error)
        self.assertEqual(list(watch), [])

    def test_a_forgotten_client_ends_unless_it_keeps_hashes(self):
        kept, ended = dht.Client().keep(b"kept"), dht.Client()._engine.ended
        gc.collect()
        ended.result(lab.PATIENCE)
        self.assertEqual(kept.add(b"more").hashes, 2)
        kept.close()

    def test_a_child_process_is_told_to_make_its_own_client(self):
        self.client = self.with_the_shortcut_open()
        child = os.fork()
        if child == 0:
            try:
                self.client.get(b"a")
            except dht.Error as error:
                self.client.close()
                os._exit("fork" not in str(error) or dht.Client().get(b"nobody's") != [])
            os._exit(1)
        self.assertEqual(os.waitpid(child, 0)[1], 0)
        self.assertEqual(self.client.get(b"nobody's"), [])

    def test_a_child_process_does_not_wait_for_a_watch_or_withdraw(self):
        watch, kept = self.client.watch(b"nobody's"), self.client.keep(b"parent's", **WHERE)
        child = os.fork()
        if child == 0:
            signal.alarm(lab.PATIENCE)
            try:
                next(watch)
            except dht.Error as error:
                watch.close()
                kept.close()
                os._exit("fork" not in str(error))
            os._exit(1)
        self.assertEqual(os.waitpid(child, 0)[1], 0)
        self.assertEqual(len(self.client.get(b"parent's")), 1)

    def run_program(self, text, python=sys.executable):
        run = subprocess.run(
            [python, "-B", "-c", textwrap.dedent(text)], capture_output=True, text=True,
            timeout=lab.PATIENCE, env={**os.environ, "PYTHONPATH": str(lab.TOP / "python")})
        self.assertEqual((run.returncode, run.stderr), (0, ""))
        return run.stdout.splitlines()

    def run_silenced(self, text, python=sys.executable, patch=""):
        start = SILENCED.format(relay=lab.address(), server=self.server.address, port=lab.PORT)
        return self.run_program(patch + start + textwrap.dedent(text), python)

    def test_asyncio_is_imported_when_it_is_used(self):
        self.assertEqual(self.run_program("""
            import sys, dht
            dht.Client().get(b"a")
            print("AsyncKept" in dir(dht), hasattr(dht, "Other"), "asyncio" in sys.modules)
            from dht import *
            print(AsyncClient.__name__, "asyncio" in sys.modules)
            """), ["True False False", "AsyncClient True"])

    def test_the_client_s_thread_repeats_a_single_call_that_gets_no_answer(self):
        self.assertEqual(self.run_silenced("""
            beside(lambda: received(b"lost") and answer(*received(b"lost")))
            print(client.put(b"lost", ip="192.0.2.1", ttl=60).ttl)
            beside(lambda: answer(*received(b"next")))  # which is sent only once
            print(client.get(b"next"))
            """), ["60", "[]"])

    def test_ctrl_c_interrupts_a_single_call(self):
        self.assertEqual(self.run_silenced("""
            interrupt(b"silent", signal.default_int_handler)
            try:
                client.get(b"silent")
            except KeyboardInterrupt:
                print("interrupted")
            client.close()
            """), ["interrupted"])

    def test_a_thread_or_a_signal_handler_closes_the_client_during_a_single_call(self):
        for close in ('beside(lambda: received(b"silent") and client.close())',
                      'interrupt(b"silent", lambda *_: client.close())'):
            self.assertEqual(self.run_silenced(f"""
                {close}
                try:
                    client.get(b"silent")
                except dht.Error as error:
                    print(error)
                """), ["the client is closed"])

    def with_green_threads(self, module, patch):
        """One green thread waits for an event that another one causes. Their descriptors are too
        large for select(2)."""
        python = shutil.which("python3", path=os.defpath)  # it has the distribution's modules
        if not python or subprocess.call([python, "-c", f"import {module}"],
                                         stderr=subprocess.DEVNULL):
            self.skipTest(f"{module} is not installed")
        self.assertEqual(self.run_program(f"""
            {patch}
            import os, resource, threading, dht
            resource.setrlimit(resource.RLIMIT_NOFILE, (2048, 2048))
            while os.dup(0) < 1024:
                pass
            with dht.Client(tries=30) as client, client.watch(b"{module}") as watch:
                waiter = threading.Thread(target=lambda: print(next(watch).provider))
                waiter.start()
                with client.keep(b"{module}", ip="192.0.2.1", port=80):
                    waiter.join()
                print(client.get(b"{module}"))
            """, python), ["192.0.2.1:80", "[]"])
        # Only another green thread can end the server's silence. A call that blocked the process
        # would give up its first request, and wait for ever for the answer to a second one.
        self.assertEqual(self.run_silenced("""
            for call in client.get, client.put, client.drop:
                one = b"green " + call.__name__.encode()
                beside(lambda: answer(*received(one)))
                call(one)
                print(call.__name__)
            """, python, patch), ["get", "put", "drop"])

    def test_eventlet(self):
        self.with_green_threads("eventlet", "import eventlet; eventlet.monkey_patch()")

    def test_gevent(self):
        self.with_green_threads("gevent", "from gevent import monkey; monkey.patch_all()")

    def test_what_is_left_at_the_exit_does_not_hang(self):
        self.assertEqual(self.run_program("""
            import atexit
            atexit.register(lambda: print(len(idle.get(b"at exit"))))
            import dht
            def events():
                with dht.Client() as client, client.keep(b"at exit", port=1):
                    yield from client.watch(b"at exit")
            class Cache:
                def __init__(self):
                    self.client = dht.Client()
                    self.kept, self.watch = self.client.keep(b"x"), self.client.watch(b"y")
                def __del__(self):
                    for call in (dht.Client, self.kept.state, self.watch.next,
                                 lambda: self.client.drop(b"x")):
                        try:
                            call()
                        except dht.Error as error:
                            print(str(error).split(":")[0])
                    self.kept.close()
                    self.client.close()
            suspended, cache, idle = events(), Cache(), dht.Client()
            print(next(suspended).kind)
            """), ["appeared", "1", *["the interpreter is shutting down"] * 4])

    def test_a_finalizer_in_the_client_s_own_thread_does_not_wait_for_it(self):
        one, other = hashes(2)
        kept, errors = self.client.keep([one, other], **WHERE), []

        class Entry:
            def __del__(self):
                try:
                    kept.remove(one)
                except dht.Error as error:
                    errors.append((threading.current_thread().name, str(error)))

        def in_its_thread(call):
            self.client._engine.submit(lambda done: done.set_result(call())).result(lab.PATIENCE)

        in_its_thread([Entry()].clear)
        self.assertRegex(str(errors), "'dht', .a finalizer")
        lab.wait_for(lambda: not self.client.get(one), "it is withdrawn all the same")
        in_its_thread(kept.close)
        lab.wait_for(lambda: not self.client.get(other), "the set is withdrawn")
        in_its_thread(self.client.close)
        self.assertRaisesRegex(dht.Error, "closed", lab.wait_for,
                               lambda: self.client.get(one), "it is closed")

    @lab.stress
    @unittest.skipUnless(shutil.which("mypy"), "mypy is not installed")
    def test_results_have_the_caller_s_type_of_hash(self):
        (self.folder / "user.py").write_text(textwrap.dedent("""
            import dht
            def use(client: dht.Client, raw: list[bytes], text: str, any: dht.Hashes) -> None:
                keys: list[bytes] = list(client.get_many(raw)) + list(client.get_many(raw[0]))
                texts: list[str] = list(client.get_many(text)) + client.put([text]).below_quorum
                for event in client.watch(raw):
                    keys.append(event.hash)
                    wide: dht.Event[dht.Hash] = event
                print(client.get_many(any), client.get_many([text, raw[0].hex()]))
                texts.append(next(client.watch(raw)).hash)  # type: ignore[arg-type]
            async def later(client: dht.AsyncClient, raw: list[bytes]) -> list[bytes]:
                async for event in client.watch(raw):
                    return [event.hash, *await client.get_many(raw)]
                return (await client.drop(raw)).below_quorum
            """))
        run = subprocess.run(["mypy", "--strict", "user.py"], cwd=self.folder, text=True,
                             capture_output=True,
                             env={**os.environ, "MYPYPATH": str(lab.TOP / "python")})
        self.assertEqual(run.returncode, 0, run.stdout)
        self.assertIs(dht.Event[bytes].__origin__, dht.Event)

    def test_asyncio(self):
        async def use(one, other):
            async with dht.AsyncClient(**PATIENT) as client, client.watch(one) as watch:
                async with await client.keep(one, **WHERE) as kept:
                    self.assertEqual((await watch.__anext__()).kind, "appeared")
                    self.assertTrue(await kept.has(one))
                    await client.put(other, **WHERE)
                    found = await asyncio.gather(client.get(one), client.get(other))
                    self.assertEqual(list(map(places, found)), [["192.0.2.1:80"]] * 2)
                async for event in watch:
                    self.assertEqual(event.kind, "withdrawn")
                    watch.close()
                await client.drop(other, **WHERE)
                self.assertEqual(await client.get_many([other]), {other: []})
            async with dht.AsyncClient(self.silent_server(), timeout=60) as client:
                with self.assertRaises(asyncio.TimeoutError):
                    await asyncio.wait_for(client.get(one), 0.01)
            with self.assertRaises(dht.ConfigError):
                await dht.AsyncClient(profile="none").get(one)

        asyncio.run(use(*hashes(2)))

    def test_a_cancelled_keep_leaves_no_set(self):
        async def cancel_late(client):
            call = asyncio.ensure_future(client.keep(b"cancelled"))
            await asyncio.sleep(0)
            # The loop stands still until the engine has answered.
            lab.wait_for(lambda: self.client.get(b"cancelled") and
                         not any(task.waiters for task in list(client._engine.tasks)), "announced")
            client._engine.submit(lambda future: future.set_result(None)).result()
            call.cancel()
            with self.assertRaises(asyncio.CancelledError):
                await call
            await client.get(b"cancelled")
            self.assertEqual(client._engine.tasks, set())
            await client.close()

        asyncio.run(cancel_late(dht.AsyncClient(**PATIENT)))

    def test_a_change_does_not_wait_for_later_ones(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as relay, \
                lab.Client(self.server.address) as server:
            relay.bind((lab.address(), lab.PORT))
            relay.settimeout(lab.PATIENCE)
            client = self.open(relay.getsockname()[0], timeout=60)
            keeping = client.keep()._keeping
            first = keeping.change(b"first")
            request, sender = relay.recvfrom(2048)
            later = keeping.change(b"later")
            keeping.state().result()
            relay.sendto(server.ask(request), sender)
            self.assertEqual(first.result(lab.PATIENCE).failed, 0)
            self.assertFalse(later.done())
            request = b""
            while b"later" not in request:
                request, sender = relay.recvfrom(2048)
            relay.sendto(server.ask(request), sender)
            self.assertEqual(later.result(lab.PATIENCE).hashes, 2)

    def test_its_version_is_the_project_s(self):
        version = re.search(r'^version = "(.*)"', (lab.TOP / "pyproject.toml").read_text(), re.M)
        self.assertEqual(lab.dht("--version").stdout.split()[1], version.group(1))

    @lab.stress
    @unittest.skipUnless(shutil.which("git"), "git is not installed")
    def test_pip_installs_it_from_git(self):
        def run(*command):
            done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True,
                                  timeout=5 * lab.PATIENCE)
            self.assertEqual(done.returncode, 0, done.stderr)
            return done.stdout

        python = "/usr/bin/python3"
        if subprocess.run([python, "-c", "import setuptools, wheel, pip"],
                          capture_output=True).returncode != 0:
            self.skipTest("python3-pip, python3-setuptools or python3-wheel is missing")
        # ./check tests a copy of the tree, which is no checkout.
        repository = self.folder / "repository"
        run("git", "init", repository)
        git = ("git", f"--git-dir={repository}/.git", f"--work-tree={lab.TOP}", "-C", lab.TOP,
               "-c", "user.name=test", "-c", "user.email=test@dht.example")
        run(*git, "add", "pyproject.toml", "python")
        run(*git, "commit", "-m", "the module")
        run(python, "-m", "pip", "install", "--no-index", "--no-build-isolation", "--target",
            self.folder, f"git+file://{repository}")
        self.assertTrue((self.folder / "dht/py.typed").exists())
        program = "import dht; print(dht.__file__, dht.Client().get('00'))"
        self.assertEqual(run(python, "-c", program), f"{self.folder}/dht/__init__.py []\n")


class Death(fleet.FleetTest):
    def test_the_example_keeps_its_hashes_through_the_death_of_its_server(self):
        """The program knows one server of three. Records that were renewed after its death have a
        higher version than any record had before."""
        example, many = lab.TOP / "examples/keep.py", hashes(10000)
        self.assertLessEqual(len(example.read_text().splitlines()), 15)
        cluster = self.fleet(3)
        named, living = cluster.servers[0], cluster.servers[1]
        keeper = subprocess.Popen(
            [sys.executable, "-B", example, "8000", "10"], text=True, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
            env=lab.clean_environment(DHT_SERVER=named.address, PYTHONPATH=str(lab.TOP / "python")))
        self.addCleanup(keeper.__exit__, None, None, None)
        self.addCleanup(keeper.kill)
        keeper.stdin.write("\n".join(one.hex() for one in many))
        keeper.stdin.close()
        self.assertEqual(keeper.stdout.readline(), "10000 hashes are announced\n")
        lab.wait_for(lambda: fleet.stats(named)["requests"]["servers"], "it asks for the others")
        named.kill()

        def versions():
            text = lab.dhtctl("-s", living.folder / "control", "export").stdout
            return re.findall(r'"version": "(\w{16})"}', text)

        before = max(versions(), default="")
        lab.wait_for(lambda: sum(one > before for one in versions()) == len(many), "all renewed")
        keeper.send_signal(signal.SIGINT)
        self.assertEqual(keeper.wait(lab.PATIENCE), 0)
        lab.wait_for(lambda: not versions(), "all withdrawn")


if __name__ == "__main__":
    lab.main()
