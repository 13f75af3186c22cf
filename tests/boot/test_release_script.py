# SPDX-License-Identifier: BSD-2-Clause
"""Runs the commands of the workflow that publishes a tag, with a script in the place of gh.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import hashlib
import json
import os
import re
import shutil
import unittest

import days
import lab
import manual
import repository
from artifacts import here, scratch
from repository import VERSION, files_of

WORKFLOW = (manual.SOURCE / ".github/workflows/release.yml").read_text()
HEAD, *_JOBS = re.split(r"(?m)^  (\w+):\n(?=    (?:needs|runs-on):)", WORKFLOW)
JOBS = dict(zip(_JOBS[::2], _JOBS[1::2]))
TAG, FORGE = f"v{VERSION}", "https://forge.example/dht/blob/tag"
# `view` shows the release in gh.json, if there is one. Each other call is written as a line.
GH = """#!/bin/sh
case $2 in
view) jq "{$5}" "$0.json" >"$0.fields" && jq -r "$7" "$0.fields" ;;
*) echo "$*" >>"$0.calls" ;;
esac
"""


class Workflow(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.work = scratch(cls.addClassCleanup)
        cls.made, cls.keyring = cls.work / "made", repository.Keyring(cls.addClassCleanup)
        (cls.work / "gh").write_text(GH)
        (cls.work / "gh").chmod(0o755)

    def step(self, job, tree=manual.SOURCE, made=None, **variables):
        """Runs the job's call of .ci/release."""
        text, = re.findall(r"run: (\.ci/release .*)", JOBS[job])
        return here("sh", "-c", text.replace("build-release", str(made or self.made)), cwd=tree,
                    seconds=3 * lab.BOOT,
                    env={**os.environ, "PATH": f"{self.work}:{os.environ['PATH']}",
                         "GITHUB_REF_NAME": TAG, **variables})

    def publish(self, **release):
        """Runs that job while the forge has this release, or none. Returns its changing calls."""
        (self.work / "gh.calls").write_text("")
        (self.work / "gh.json").unlink(missing_ok=True)
        if release:
            (self.work / "gh.json").write_text(json.dumps(release))
        self.step("publish")
        return [line.split() for line in (self.work / "gh.calls").read_text().splitlines()]

    def test_1_the_container_is_upgraded_before_its_libraries_are_used(self):
        for job, use in (("check", "./check"), ("package", ".ci/release package")):
            self.assertRegex(JOBS[job], rf"apt-get .*dist-upgrade\n +- run: {use}")

    def test_1_a_repeated_job_finds_the_artifacts_of_the_last_build(self):
        self.assertEqual(re.findall(r"retention-days: (\d+)", JOBS["package"]), ["30", "30"])
        name = re.search(r"site: (.*run_attempt }})", JOBS["package"])[1]
        self.assertIn(f"name: {name}", JOBS["package"])
        self.assertIn("artifact_name: ${{ needs.package.outputs.site }}", JOBS["publish"])

    def test_1_only_one_job_has_the_key_and_only_another_may_write(self):
        def having(pattern):
            return [name for name, text in {"head": HEAD, **JOBS}.items()
                    if re.search(pattern, text)]

        self.assertEqual(having(r"run: \./check"), ["check"])
        self.assertEqual(having(r"secrets\.|environment: release"), ["package"])
        self.assertEqual(having(r": write"), ["publish"])
        self.assertIn("permissions:\n  contents: read\n", HEAD)
        self.assertEqual([having(f"needs: {name}") for name in ("check", "package")],
                         [["package"], ["publish"]])

    def test_2_the_tag_must_be_the_version(self):
        for job in JOBS:
            for tag in (VERSION, f"{TAG}.1", "v0.1.0", ""):
                with self.assertRaisesRegex(AssertionError, f"configure.ac .* tag is {TAG}"):
                    self.step(job, GITHUB_REF_NAME=tag)
        tree = self.work / "tree"
        for name in (".ci/release", "configure.ac", "debian/changelog", "NEWS"):
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(manual.SOURCE / name, tree / name)
        (tree / "NEWS").write_text(f"dht {VERSION}\n\n  Added\n\n  * New.\n")
        self.step("check", tree)
        for name, text, reason in (
                ("NEWS", f"dht {VERSION}\n\n  Added\n\ndht 0.1.0\n\n  * Old.\n", "says nothing"),
                ("NEWS", "dht 0.1.0\n\n  * Old.\n", "NEWS has the version 0.1.0"),
                ("debian/changelog", "dht (0.1.0) unstable\n", "changelog has the version 0.1.0")):
            (tree / name).write_text(text)
            with self.assertRaisesRegex(AssertionError, reason):
                self.step("check", tree)

    def test_3_nothing_is_made_without_a_secret_key(self):
        public = here("gpg", "--armor", "--export", env=self.keyring.env)
        for secret, reason in (("", "is empty"), ("a word", "not an OpenPGP key"),
                               (public, "one secret key")):
            with self.assertRaisesRegex(AssertionError, reason):
                self.step("package", DHT_APT_SECRET=secret)
        self.assertFalse(self.made.exists())

    def test_4_the_files_the_notes_and_the_site(self):
        secret = self.keyring.type("--export-secret-keys")
        said = self.step("package", DHT_APT_SECRET=secret, DHT_SOURCE_URL=FORGE)
        self.assertNotIn(secret.splitlines()[2], said)
        files, apt = files_of(self.made / "files"), files_of(self.made / "site/apt")
        listed = re.findall(r"(?m)^Filename: (.*)", apt["Packages"].decode())
        dsc, = (name for name in files if name.endswith(".dsc"))
        source = re.findall(r"(?m)^ ([0-9a-f]{64}) \d+ (libconfig_.*)", files[dsc].decode())
        self.assertEqual(apt, {name: files[name] for name in (
            *listed, dsc, *dict(source).values(), "Packages", "Release", "InRelease", "dht.asc")})
        for checksum, name in source:
            self.assertEqual(hashlib.sha256(apt[name]).hexdigest(), checksum)
        library, = (self.made / "site/apt").glob("libconfig9_*.deb")
        self.assertEqual(dsc, here("dpkg-deb", "-W", "--showformat",
                                   "${source:Package}_${source:Version}.dsc", library))
        self.assertNotIn(b"PRIVATE", apt["dht.asc"])
        self.assertIn(self.keyring.key, here("gpg", "--verify", self.made / "site/apt/InRelease",
                                             env=self.keyring.env))
        self.assertIn(f"dht {VERSION}", (self.made / "site/index.html").read_text())
        self.assertIn(f'"{FORGE}/src/', (self.made / "site/PROTOCOL.html").read_text())
        news = re.split(r"(?m)^dht \d.*", (manual.SOURCE / "NEWS").read_text())[1]
        self.assertEqual((self.made / "notes.md").read_text().replace("### ", "").split(),
                         news.split())

    def test_4_without_a_mirror_there_are_packages_but_no_release(self):
        made, apt, empty = self.work / "offline", self.work / "apt.conf", scratch(self.addCleanup)
        apt.write_text('Dir::Etc { SourceList "/dev/null"; SourceParts "-"; };\n'
                       f'Dir::State::Lists "{empty}"; Dir::Cache "{empty}";\n')
        with self.assertRaisesRegex(AssertionError, "(?s)warning: cannot download libconfig9.*"
                                    "release: the repository lacks libconfig9"):
            self.step("package", made=made, APT_CONFIG=str(apt),
                      DHT_APT_SECRET=self.keyring.type("--export-secret-keys"))
        self.assertIn("Package: dht\n", (made / "files/Packages").read_text())

    def test_5_the_release_gets_all_files_also_in_a_repeated_job(self):
        create, = self.publish()
        upload, edit = self.publish(isDraft=True, isImmutable=False)
        self.assertIn("--draft=false", edit)
        self.assertEqual(self.publish(isDraft=False, isImmutable=False), [upload, edit])
        for call, verb in ((create, "create"), (upload, "upload")):
            self.assertEqual(call[:3], ["release", verb, TAG])
            self.assertLessEqual(set(map(str, (self.made / "files").iterdir())), set(call))
        for call in (create, edit):
            self.assertEqual(call[call.index("--notes-file") + 1], str(self.made / "notes.md"))

    def test_5_an_immutable_release_is_left_alone_if_it_is_complete(self):
        assets = [{"name": name} for name in files_of(self.made / "files")]
        self.assertEqual(self.publish(isDraft=False, isImmutable=True, assets=assets), [])
        assets.remove({"name": "Release"})
        with self.assertRaisesRegex(AssertionError, "immutable, and lacks Release"):
            self.publish(isDraft=False, isImmutable=True, assets=assets)

    def test_6_a_damaged_file_is_not_attached(self):
        (self.made / "files/Packages").write_text("cut")
        with self.assertRaisesRegex(AssertionError, "Packages: FAILED"):
            self.publish()
        self.assertEqual((self.work / "gh.calls").read_text(), "")


if __name__ == "__main__":
    days.main()
