/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * setting: how a program describes its configuration file to the reader (reader.h).
 *
 * Each setting is one row of a table: its path in the file, its type and range, its default,
 * whether it can change while the program runs, a line of help, and the field that receives its
 * value. The parser, --check, --print-config, the commented file in etc/ and the list in the manual
 * are all made from these rows. So a new setting needs a row and a field, and nothing else.
 *
 * Rows are in the order of the file. A group's row comes before the rows of its members.
 */
#ifndef DHT_CONF_SETTING_H
#define DHT_CONF_SETTING_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "conf/named_address.h"
#include "conf/server_name.h"

/* The most settings, including groups, that a table may have. */
#define SETTINGS_MAX 96

/* The only name that a secret setting may have. A syntax error message never quotes a line that
 * contains this word, even if the program has no such setting. */
#define SETTING_PASSWORD "password"

/* For the min and max of settings that are durations. */
#define SETTING_MINUTE_MS UINT64_C(60000)
#define SETTING_DAY_MS    (1440 * SETTING_MINUTE_MS)

struct ip_list {
	struct ip *v;
	size_t count;
};

struct prefix_list {
	struct prefix *v;
	size_t count;
};

struct server_list {
	struct server_name *v;
	size_t count;
};

struct endpoint_list {
	struct addr *v;
	size_t count;
};

struct folder_name {
	char path[PATH_MAX];
};

struct folder_list {
	struct folder_name *v;
	size_t count;
};

struct user_name {
	char name[64]; /* a name or a number; with @ before it, a group's */
};

struct user_list {
	struct user_name *v;
	size_t count;
};

enum setting_type {
	SETTING_GROUP,     /* has no value, only member settings */
	SETTING_BOOL,      /* bool */
	SETTING_INT,       /* uint64_t, min to max */
	SETTING_DURATION,  /* uint64_t milliseconds, min to max */
	SETTING_SIZE,      /* uint64_t bytes, min to max, or 0 if or_zero is set */
	SETTING_STRING,    /* char *, UTF-8 of min to max bytes without control characters */
	SETTING_PATH,      /* char *, "" for none; may be relative to the configuration file */
	SETTING_HOST,      /* struct named_address: one address, interface or network */
	SETTING_ADDRESSES, /* struct ip_list of up to max entries; wildcards are allowed */
	SETTING_PREFIXES,  /* struct prefix_list of up to max entries */
	SETTING_ENDPOINT,  /* struct addr with a port; may be a wildcard, or "" for none */
	SETTING_ANNOUNCED, /* struct addr, no wildcard; the port is optional; "" for none */
	SETTING_SERVERS,   /* struct server_list of up to max entries */
	SETTING_ENDPOINTS, /* struct endpoint_list of up to max entries, each with a port */
	SETTING_FOLDERS,   /* struct folder_list of up to max paths, each like SETTING_PATH */
	SETTING_USERS,     /* struct user_list of up to max entries */
	SETTING_CHOICE,    /* uint64_t, an index into the setting's `words` */
};

struct setting {
	const char *path;
	enum setting_type type;
	uint64_t min, max;
	const char *const *words; /* the choices of a SETTING_CHOICE; NULL-terminated */
	const char *initial;      /* the default, as written in the file */
	bool or_zero;             /* 0 is allowed too, below min */
	bool or_share;            /* a percentage of memory is allowed too */
	bool is_label;            /* a string of only letters, digits and ".-_:/" */
	bool live;                /* can change without a restart */
	bool secret;              /* never printed */
	size_t offset;            /* of its field in the program's struct of values */
	const char *help;
};

struct setting_table {
	const struct setting *rows;
	size_t count;
	const char *default_file; /* read when the user names no file; it may be missing */
	const char *head;         /* the comment at the top of the file in etc/ */
	/* For detecting a setting that was put into another program's configuration file: the
	 * top-level names of that other file (NULL-terminated), and how an error message describes
	 * it. */
	const char *const *other_names;
	const char *other_file;
};

/* Returns the setting with this path, such as "listen.address", or NULL. */
const struct setting *setting_table_find(const struct setting_table *t, const char *path);

/* Returns the path that a misspelt path probably means, or NULL if none is similar. */
const char *setting_table_nearest(const struct setting_table *t, const char *path);

/* Whether this setting belongs in another program's configuration file (see t->other_names). */
bool setting_table_is_other(const struct setting_table *t, const char *path);

/* The names of the types, indexed by enum setting_type. */
extern const struct setting_type_names {
	const char *word; /* for programs: "integer" */
	const char *name; /* for the manual: "a whole number" */
} setting_types[];

/* The part of the path after the last dot. */
const char *setting_name(const struct setting *s);

/* How many groups the setting is in. */
unsigned setting_depth(const struct setting *s);

#endif
