/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/signing_key.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/hex.h"
#include "sys/replace.h"
#include "tools/common/secret.h"
#include "tools/session/session.h"

#define PREFIX     "dht-signing-key-1 "
#define PREFIX_LEN (sizeof(PREFIX) - 1)
#define LINE_LEN   (PREFIX_LEN + 2 * crypto_sign_SEEDBYTES)

static void write_line(const uint8_t *seed, char out[static LINE_LEN + 1])
{
	strcpy(out, PREFIX);
	hex_encode(seed, crypto_sign_SEEDBYTES, out + PREFIX_LEN);
	out[LINE_LEN] = '\n';
}

/* The file appears whole, and if two commands make it at once, both use the first one's. */
static int make_key(const char *path, struct console *c)
{
	char line[LINE_LEN + 1], temp[PATH_MAX + 8];
	uint8_t seed[crypto_sign_SEEDBYTES];

	snprintf(temp, sizeof(temp), "%s.XXXXXX", path);
	int fd = mkostemp(temp, O_CLOEXEC);
	if (fd < 0)
		return errno;
	randombytes_buf(seed, sizeof(seed));
	write_line(seed, line);
	errno = ENOSPC;
	bool is_made = write(fd, line, sizeof(line)) == sizeof(line) && fsync(fd) == 0 &&
	               link(temp, path) == 0;
	int error = is_made || errno == EEXIST ? 0 : errno;
	explicit_bzero(seed, sizeof(seed));
	explicit_bzero(line, sizeof(line));
	close(fd);
	unlink(temp);
	replace_sync_folder(path);
	if (is_made)
		console_warn(c, "made the signing key %s: keep it secret, and keep a copy", path);
	return error;
}

/* The file may be a pipe, so that a CI job need not write its secret to a disk. */
static int read_key(struct signing_key *k, const char *path, struct fault *f)
{
	char line[1000];
	uint8_t seed[crypto_sign_SEEDBYTES];

	if (secret_file(path, line, sizeof(line), f) == 0 && strlen(line) == LINE_LEN &&
		strncmp(line, PREFIX, PREFIX_LEN) == 0 &&
		hex_decode(line + PREFIX_LEN, 2 * sizeof(seed), seed, sizeof(seed)) > 0)
		crypto_sign_seed_keypair(k->public_key, k->secret, seed);
	else
		fault_set(f, EXIT_BAD_CONFIG, "badKey", "dht publish makes a file that is missing",
			"%s is not a signing key", path);
	explicit_bzero(seed, sizeof(seed));
	explicit_bzero(line, sizeof(line));
	return f->status;
}

int signing_key_load(struct signing_key *k, const char *path, bool may_make, struct console *c)
{
	char own[PATH_MAX];

	if (sodium_init() < 0)
		return fault_set(&c->fault, EXIT_FAILED, "system", NULL,
			"cannot get random numbers from the system");
	if (!path) {
		profile_user_file(own);
		char *slash = strrchr(own, '/');
		if (!slash)
			return fault_set(&c->fault, EXIT_USAGE, "noKey", "use --signing-key FILE",
				"there is no home folder for the signing key");
		*slash = '\0';
		if (may_make)
			(void)replace_make_folders(own, 0700);
		snprintf(slash, (size_t)(own + sizeof(own) - slash), "/signing.key");
		path = own;
	}
	int error = may_make && access(path, F_OK) != 0 ? make_key(path, c) : 0;
	if (error != 0)
		return fault_set(&c->fault, fault_file_status(error), "noKey",
			"--signing-key names another", "cannot make the signing key %s: %s", path,
			strerror(error));
	return read_key(k, path, &c->fault);
}

/* libsodium's secret begins with the seed. A copy may lack the newline. */
bool signing_key_is_file(
	const struct signing_key *k, uint64_t size, const uint8_t sha256[static 32])
{
	char line[LINE_LEN + 1];
	uint8_t own[32];

	if (size != LINE_LEN && size != sizeof(line))
		return false;
	write_line(k->secret, line);
	crypto_hash_sha256(own, (const uint8_t *)line, size);
	explicit_bzero(line, sizeof(line));
	return memcmp(own, sha256, sizeof(own)) == 0;
}
