/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/update/item.h"

#include <stdio.h>
#include <stdlib.h>

#include "share/fetch/wait.h"

bool item_is_wanted(const struct item *it)
{
	return sums_is_file(it->entry) && it->state == ITEM_MISSING && (!it->code || it->may_come);
}

bool item_has_failed(const struct item *it)
{
	return it->code && (!it->may_come || it->state == ITEM_MISSING);
}

struct item *item_first_wanted(struct item *it)
{
	struct item *first = it->ordinal == 0 ? it : NULL;

	while (first && !item_is_wanted(first))
		first = first->twin;
	return first;
}

struct dht_hash item_hash(const struct item *it)
{
	struct dht_hash hash = {.len = sizeof(it->entry->sha256)};

	memcpy(hash.bytes, it->entry->sha256, hash.len);
	return hash;
}

void item_give_up(struct item *it, const struct fault *f)
{
	free(it->why);
	if (asprintf(&it->why, "%s%s%s", f->message, f->hint[0] ? ": " : "", f->hint) < 0)
		it->why = NULL;
	it->code = f->code;
	it->cause = f->cause;
	it->may_come = wait_may_help(f);
}

static void path_in_stage(const struct item *it, enum part_kind kind,
	const uint8_t sha256[static 32], size_t number, char out[static DEST_PATH_MAX])
{
	static const char *const stages[] = {[SUMS_PUBLIC] = HIDDEN_STAGE,
		[SUMS_GROUP] = HIDDEN_STAGE_GROUP,
		[SUMS_OWNER] = HIDDEN_STAGE_OWNER};
	char stage[DEST_PATH_MAX];

	snprintf(stage, sizeof(stage), "%.*s%s/", (int)it->stage_len, it->entry->name,
		stages[it->hidden]);
	part_name_format(out, DEST_PATH_MAX, stage, kind, sha256, number);
}

void item_staged_path(const struct item *it, char out[static DEST_PATH_MAX])
{
	path_in_stage(it, PART_STAGED, it->entry->sha256, it->ordinal, out);
}

void item_partial_path(const struct item *it, char out[static DEST_PATH_MAX])
{
	path_in_stage(it, PART_DOWNLOAD, it->entry->sha256, 0, out);
}

/* It is named like a partial file, so that dht share ignores it, and a later fetch removes it. */
void item_backup_path(const struct item *it, size_t index, char out[static DEST_PATH_MAX])
{
	path_in_stage(it, PART_DOWNLOAD, (uint8_t[32]){}, index, out);
}

const char *item_path(const struct item *it, char buffer[static DEST_PATH_MAX])
{
	if (it->state == ITEM_PLACED)
		return it->entry->name;
	item_staged_path(it, buffer);
	return buffer;
}
