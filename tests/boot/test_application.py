# SPDX-License-Identifier: BSD-2-Clause
"""Debian's DokuWiki runs under php-fpm and nginx on two machines, with linked settings and uploads.
It types the commands of doc/applications.md.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import contextlib
import http.client
import re
import socket
import sys
import threading

import channel_site
import days
import lab

SOURCE, WIKI, SCRIPT = channel_site.SOURCE, "/srv/models/wiki", "/usr/local/sbin/switch-wiki"
PUBLISH, KEEP, PAUSE = "--batch 1 --wait 30m", 3, 0.05
SITE = """server {
    listen 80;
    root %s/current;
    index front.php;
    location ~ \\.php$ {
        include fastcgi_params;
        fastcgi_param SCRIPT_FILENAME $%s$fastcgi_script_name;
        fastcgi_pass unix:/run/php/php8.2-fpm.sock;
    }
}
"""
# Debian's package has its settings and data in /etc and /var. This makes it one folder again.
CHECKOUT = f"""cp -rL /usr/share/dokuwiki {SOURCE}; cd {SOURCE}; rm inc/preload.php
    cp -rL /etc/dokuwiki conf; sed -i s,/var/lib/dokuwiki/data,./data, conf/dokuwiki.php
    cp -r /var/lib/dokuwiki/data data; chmod -R a+rX ."""
MIGRATION = """<?php
$version = trim(file_get_contents('version'));
file_put_contents('data/migrations', "$version\\n", FILE_APPEND) or exit(1);
exit($version == 'bad' ? 1 : 0);
"""
# Like a framework that compiles its templates, it cannot answer without its cache in the release.
FRONT = """<?php
file_put_contents(__DIR__ . '/cache/front', 'compiled') or throw new Exception('no cache');
readfile(__DIR__ . '/cache/front');
"""
UPLOAD = b"%PDF-1.4\n" + lab.random_bytes(50000)


class Application(channel_site.Site):
    purpose, sections = "wiki", ("Deploying an application",)

    @property
    def servers(self):
        return self.one, self.two

    def request(self, host, path, body=None):
        """Returns the page, or raises OSError or HTTPException."""
        with contextlib.closing(http.client.HTTPConnection(host.address, 80)) as connection:
            connection.sock = self.first.system.socket(socket.AF_INET, socket.SOCK_STREAM)
            connection.sock.settimeout(lab.PATIENCE)
            connection.sock.connect((host.address, 80))
            connection.request("POST" if body else "GET", path, body,
                               {"Content-Type": "application/octet-stream"} if body else {})
            response = connection.getresponse()
            if response.status != 200:
                raise http.client.HTTPException(response.status)
            return response.read()

    def page(self, host):
        """The start page has the title from the machine's own settings."""
        page = self.request(host, "/doku.php").decode()
        if f"Wiki of {host.address}" not in page:
            raise http.client.HTTPException(page[:500])
        return page

    def upload(self, host):
        return self.request(host, "/lib/exe/fetch.php?media=paper.pdf")

    @contextlib.contextmanager
    def no_request_fails(self):
        done, answers, failures = threading.Event(), [], []

        def ask(host):
            while not done.wait(PAUSE):
                for get in (self.page, self.upload):
                    try:
                        answers.append(len(get(host)))
                    except (OSError, http.client.HTTPException) as error:
                        failures.append(error)
        threads = [threading.Thread(target=ask, args=(host,)) for host in self.servers]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            done.set()
            for thread in threads:
                thread.join()
            print(f"\n{len(answers) + len(failures)} requests, {len(failures)} failed",
                  file=sys.stderr)
        self.assertEqual((failures, bool(answers)), ([], True))

    def write(self, version):
        self.first.system.put(f"{version}\n", f"{SOURCE}/version")
        self.first.system.put(f"<p>version {version}.</p>", f"{SOURCE}/conf/footer.html")

    def serves(self, version):
        for host in self.servers:
            self.assertIn(f"version {version}.", self.page(host))
            self.assertTrue(self.upload(host) == UPLOAD)
            self.assertEqual(self.request(host, "/"), b"compiled")

    def kept(self, host):
        """Waits until only as many folders remain as --keep says, and returns their versions."""
        def folders():
            return [path for path in host.system.path(f"{WIKI}/releases").glob("[0-9]*")
                    if not path.is_symlink()]
        lab.wait_for(lambda: len(folders()) == KEEP, folders)
        return sorted(int((path / "version").read_text()) for path in folders())

    def migrations(self, host):
        return host.system.path("/var/lib/wiki/migrations").read_text().split()

    def set_up_nginx(self, host, root):
        host.system.put(SITE % (WIKI, root), "/etc/nginx/sites-available/default")
        host.type("systemctl", "restart", "nginx")

    def set_up_server(self, host):
        host.system.put(f"<?php $conf['title'] = 'Wiki of {host.address}';\n", "/etc/wiki.php")
        host.type("sh", "-ec", """cp -r /var/lib/dokuwiki/data /var/lib/wiki
            chown -R www-data /var/lib/wiki
            sed -i 's/^;process_control_timeout.*/process_control_timeout = 1m/' \
                /etc/php/8.2/fpm/php-fpm.conf
            systemctl restart php8.2-fpm""")
        self.set_up_nginx(host, "realpath_root")
        host.type("dht", "join", "--share", "/srv/models", stdin=self.variables["token"])
        for end in ("END", f"+x {SCRIPT}", f"--run {SCRIPT}"):
            self.type(host, end)

    def test_1_setting_up(self):
        self.first.type("sh", "-ec", CHECKOUT)
        self.first.system.put(MIGRATION, f"{SOURCE}/bin/migrate.php")
        self.first.system.put("<?php readfile(__DIR__ . '/version');\n", f"{SOURCE}/version.php")
        self.first.system.put(FRONT, f"{SOURCE}/front.php")
        self.write(0)
        self.variables["channel"] = re.search(r"wiki@\w{64}", self.type(self.first, "/data"))[0]
        days.at_once(self.set_up_server, self.servers)
        self.type(self.first, PUBLISH, " --expect 2")
        for host in self.servers:
            self.assertIn(b'"success":true', self.request(
                host, "/lib/exe/ajax.php?call=mediaupload&qqfile=paper.pdf", UPLOAD))
        self.serves(0)

    def test_2_ten_releases_and_a_rollback(self):
        with self.no_request_fails():
            for version in range(1, 11):
                self.write(version)
                self.type(self.first, PUBLISH)
                self.serves(version)
            self.first.type("dht", "publish", self.variables["channel"], "--rollback",
                            *PUBLISH.split(), seconds=lab.PATIENCE)
            self.serves(9)
        for host in self.servers:
            self.assertEqual(self.kept(host), [8, 9, 10])

    def test_3_a_failed_migration_stops_at_the_canary(self):
        self.write("bad")
        with self.no_request_fails():
            self.type(self.first, PUBLISH, status=7)
        self.serves(9)
        self.assertEqual(sum("bad" in self.migrations(host) for host in self.servers), 1)

    def test_4_a_stamp_restarts_all_and_the_former_code_stays(self):
        self.write(11)
        self.type(self.first, PUBLISH)
        self.type(self.first, "next/stamp")
        with self.no_request_fails():
            self.type(self.first, PUBLISH)
        for host in self.servers:
            self.assertEqual(self.migrations(host)[-2:], ["11", "11"])
            self.assertEqual(self.kept(host), [9, 11, 11])

    def test_5_the_health_check_notices_a_cache_that_cannot_be_written(self):
        self.first.system.put(FRONT.replace("/cache/", "/inc/"), f"{SOURCE}/front.php")
        self.assertIn("500", self.type(self.first, PUBLISH, status=7))
        self.serves(11)
        self.first.system.put(FRONT, f"{SOURCE}/front.php")

    def test_6_the_health_check_notices_that_php_serves_the_old_release(self):
        for host in self.servers:
            self.set_up_nginx(host, "document_root")
            host.type("sed", "-i", "/systemctl/d", SCRIPT)
            host.type("sh", "-ec", """echo opcache.file_update_protection=0 \
                >/etc/php/8.2/fpm/conf.d/90-test.ini; systemctl restart php8.2-fpm""")
            self.assertEqual(self.request(host, "/version.php"), b"11\n")
        self.write(12)
        self.assertIn("differ", self.type(self.first, PUBLISH, status=7))
        self.assertEqual(self.typed, {command.text for command in self.commands})


if __name__ == "__main__":
    days.main("wiki")
