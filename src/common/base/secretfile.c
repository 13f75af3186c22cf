/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/secretfile.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/bytes.h"
#include "base/cursor.h"
#include "base/hex.h"
#include "base/utf8.h"

#define BLANKS " \t\r\n"

bool secretfile_mode_ok(mode_t mode)
{
	return (mode & (S_IROTH | S_IWOTH | S_IWGRP)) == 0;
}

enum secretfile_care secretfile_care(mode_t mode, bool read_only_mount)
{
	if (secretfile_mode_ok(mode))
		return SECRETFILE_KEPT;
	return read_only_mount && (mode & (S_IWOTH | S_IWGRP)) == 0 ? SECRETFILE_SHOWN
	                                                            : SECRETFILE_OPEN;
}

#define PLAIN "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789/._-+@:,%"

static void write_text(struct writer *w, const char *text)
{
	write_copy(w, (const uint8_t *)text, strlen(text));
}

bool secretfile_shell_word(char *out, size_t size, const char *path)
{
	struct writer w = writer_of((uint8_t *)out, size);
	const char *quote = path[0] && path[strspn(path, PLAIN)] == '\0' ? "" : "'";

	write_text(&w, quote);
	write_text(&w, path[0] == '-' ? "./" : "");
	for (const char *p = path; *p; p++) {
		if (*p == '\'')
			write_text(&w, "'\\''");
		else
			write_u8(&w, (uint8_t)*p);
	}
	write_text(&w, quote);
	write_u8(&w, 0);
	return !w.failed;
}

static bool write_fix(char *out, size_t size, const char *word, const char *group)
{
	int n = group ? snprintf(out, size, "chgrp %s %s && chmod 640 %s", group, word, word)
	              : snprintf(out, size, "chmod o-rw,g-w %s", word);

	return n >= 0 && (size_t)n < size;
}

void secretfile_fix(char *out, size_t size, const char *path, const char *group)
{
	char word[512];

	if (!secretfile_shell_word(word, sizeof(word), path) || !write_fix(out, size, word, group))
		(void)write_fix(out, size, "FILE", group);
}

/* Returns the word at *at, which ends before a blank or comment, and moves to the next one. */
static struct span next_word(const char **at)
{
	struct span word = {.p = (const uint8_t *)*at, .len = strcspn(*at, BLANKS "#")};

	*at += word.len;
	*at += strspn(*at, BLANKS);
	return word;
}

const char *secretfile_key(const char *line, struct named_key *out)
{
	line += strspn(line, BLANKS);
	struct span name = next_word(&line), digits = next_word(&line);

	*out = (struct named_key){};
	if (name.len == 0)
		return NULL;
	if (digits.len == 0)
		return "must be a name and 64 hexadecimal digits";
	if (next_word(&line).len != 0)
		return "has more than a name and a key";
	if (name.len > NAMED_KEY_NAME_MAX)
		return "the name is longer than 64 bytes";
	if (!utf8_valid(name.p, name.len))
		return "the name is not UTF-8";
	if (digits.len != 2 * NAMED_KEY_LEN || hex_decode((const char *)digits.p, digits.len,
						       out->key, sizeof(out->key)) != NAMED_KEY_LEN)
		return "the key must be 64 hexadecimal digits";
	out->name_len = (uint8_t)name.len;
	memcpy(out->name, name.p, name.len);
	return NULL;
}
