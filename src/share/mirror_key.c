/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/mirror_key.h"

#include <gnutls/x509.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/fsuid.h>
#include <sys/stat.h>

#include "base/exitcode.h"
#include "share/config.h"
#include "sys/fd.h"
#include "sys/local_user.h"

#define KEY_FILE         "mirror.key"
#define CERTIFICATE_FILE "mirror.crt"
#define PEM              GNUTLS_X509_FMT_PEM

bool mirror_key_covers(const char *url)
{
	return strstr(url, "//127.0.0.1:") || strstr(url, "//[::1]:") ||
	       strstr(url, "//localhost:");
}

/* The certificate is valid at any time, and cannot sign others. */
static bool generate(char pem[static HTTP_PEM_MAX])
{
	static const uint8_t v4[4] = {127, 0, 0, 1}, v6[16] = {[15] = 1}, serial = 1;
	const unsigned append = GNUTLS_FSAN_APPEND;
	size_t len = HTTP_PEM_MAX / 2, rest = HTTP_PEM_MAX / 2;
	gnutls_x509_privkey_t key = NULL;
	gnutls_x509_crt_t crt = NULL;
	bool failed = gnutls_x509_privkey_init(&key) || gnutls_x509_crt_init(&crt) ||
	              gnutls_x509_privkey_generate(key, GNUTLS_PK_ECDSA, 256, 0) ||
	              gnutls_x509_crt_set_version(crt, 3) || gnutls_x509_crt_set_key(crt, key) ||
	              gnutls_x509_crt_set_serial(crt, &serial, 1) ||
	              gnutls_x509_crt_set_dn(crt, "CN=dht share", NULL) ||
	              gnutls_x509_crt_set_activation_time(crt, 0) ||
	              gnutls_x509_crt_set_expiration_time(crt, (time_t)-1) ||
	              gnutls_x509_crt_set_basic_constraints(crt, 0, -1) ||
	              gnutls_x509_crt_set_subject_alt_name(
			      crt, GNUTLS_SAN_IPADDRESS, v4, 4, append) ||
	              gnutls_x509_crt_set_subject_alt_name(
			      crt, GNUTLS_SAN_IPADDRESS, v6, 16, append) ||
	              gnutls_x509_crt_set_subject_alt_name(
			      crt, GNUTLS_SAN_DNSNAME, "localhost", 9, append) ||
	              gnutls_x509_crt_sign2(crt, crt, key, GNUTLS_DIG_SHA256, 0) ||
	              gnutls_x509_privkey_export(key, PEM, pem, &len) ||
	              gnutls_x509_crt_export(crt, PEM, pem + len, &rest);

	gnutls_x509_crt_deinit(crt);
	gnutls_x509_privkey_deinit(key);
	return !failed;
}

/* Parses the certificate in a text, and writes it anew. `out` may be that text. */
static bool extract_certificate(char *text, char out[static HTTP_PEM_MAX])
{
	const gnutls_datum_t data = {(unsigned char *)text, (unsigned)strlen(text)};
	gnutls_x509_crt_t crt = NULL;
	bool failed = gnutls_x509_crt_init(&crt) || gnutls_x509_crt_import(crt, &data, PEM) ||
	              gnutls_x509_crt_export(crt, PEM, out, &(size_t){HTTP_PEM_MAX});

	gnutls_x509_crt_deinit(crt);
	return !failed;
}

/* Opens a file for writing. One that belongs to a previous owner of the folder is replaced. */
static int open_own(int folder, const char *name, mode_t mode)
{
	if (faccessat(folder, name, W_OK, AT_EACCESS) != 0 && errno == EACCES)
		unlinkat(folder, name, 0);
	return openat(folder, name, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, mode);
}

static bool store(int fd, const char *text, mode_t mode)
{
	return fchmod(fd, mode) == 0 && ftruncate(fd, 0) == 0 && dprintf(fd, "%s", text) > 0 &&
	       fsync(fd) == 0;
}

/* The lock on the key also covers the certificate's file. */
static bool read_or_create(int folder, char pem[static HTTP_PEM_MAX])
{
	char certificate[HTTP_PEM_MAX], public[HTTP_PEM_MAX];
	int key = open_own(folder, KEY_FILE, 0600);
	bool is_locked = key >= 0 && flock(key, LOCK_EX) == 0;
	bool has_key = is_locked && fd_read_text(folder, KEY_FILE, pem, HTTP_PEM_MAX) &&
	               strstr(pem, "PRIVATE KEY") && extract_certificate(pem, certificate);

	if (is_locked && !has_key)
		has_key = generate(pem) && store(key, pem, 0600) &&
		          extract_certificate(pem, certificate);
	(void)fd_read_text(folder, CERTIFICATE_FILE, public, sizeof(public));
	if (has_key && strcmp(public, certificate) != 0) {
		int fd = open_own(folder, CERTIFICATE_FILE, 0644);
		(void)store(fd, certificate, 0644);
		fd_close(fd);
	}
	fd_close(key);
	return has_key;
}

static const char *find_folder(bool has_own_state, char cache[static PATH_MAX])
{
	bool is_elsewhere = has_own_state || access(LOCAL_USER_STATE, F_OK) != 0;

	return is_elsewhere && share_config_cache_file(cache) ? dirname(cache) : LOCAL_USER_STATE;
}

static bool read_in(const char *path, char pem[static HTTP_PEM_MAX])
{
	int folder = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct stat st;
	bool has_key = false;

	if (folder >= 0 && fstat(folder, &st) == 0) {
		/* Root acts as the folder's owner, who can then read the files, and gains nothing
		 * by planting links. For other users these calls change nothing. */
		setfsuid(st.st_uid);
		has_key = read_or_create(folder, pem);
		setfsuid(geteuid());
	}
	fd_close(folder);
	return has_key;
}

bool mirror_key_read(char pem[static HTTP_PEM_MAX])
{
	return read_in(find_folder(getenv("STATE_DIRECTORY"), (char[PATH_MAX]){}), pem);
}

int mirror_key_certificate(char pem[static HTTP_PEM_MAX], struct fault *f)
{
	char cache[PATH_MAX], path[PATH_MAX + sizeof(CERTIFICATE_FILE)];
	const char *state = getenv("STATE_DIRECTORY");

	/* Inside another service the variable names that one's folder, which has no certificate. */
	snprintf(path, sizeof(path), "%s/" CERTIFICATE_FILE, state ? state : "");
	bool has_own_state = state && access(path, F_OK) == 0;
	/* When the service starts, systemd gives the folder and its files to the service's user. */
	if (!has_own_state)
		(void)mkdir(LOCAL_USER_STATE, 0711);
	const char *folder = find_folder(has_own_state, cache);
	(void)read_in(folder, pem);
	explicit_bzero(pem, HTTP_PEM_MAX);
	snprintf(path, sizeof(path), "%s/" CERTIFICATE_FILE, folder);
	if (fd_read_text(AT_FDCWD, path, pem, HTTP_PEM_MAX) && extract_certificate(pem, pem))
		return 0;
	return fault_set(f, EXIT_FAILED, "file", "dht share creates it when it starts",
		"cannot read the mirror's certificate from %s", path);
}
