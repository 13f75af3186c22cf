/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/steps/linked.h"

#include "base/exitcode.h"
#include "sys/path.h"

/* ---- The option ---- */

void linked_get(const struct linked *l, size_t index, struct linked_item *out)
{
	const char *text = l->items[index];
	int len = (int)strcspn(text, "=");
	const char *slash = memrchr(text, '/', (size_t)len);

	snprintf(out->name, sizeof(out->name), "%.*s", len, text);
	snprintf(out->parent, sizeof(out->parent), "%.*s", slash ? (int)(slash - text) : 0, text);
	out->target = text + len + 1;
}

/* Returns what to change, or NULL. */
static const char *check_name(const char *name)
{
	for (;; name++) {
		size_t len = strcspn(name, "/");
		bool is_empty_or_dots = len <= 2 && strspn(name, ".") == len;
		if (is_empty_or_dots)
			return "NAME must be a path inside the release, such as config/local.php, "
			       "without '.' or '..', and without a slash at either end";
		if (len > NAME_MAX)
			return "NAME is too long";
		name += len;
		if (!*name)
			return NULL;
	}
}

/* Returns what to change, or NULL. */
static const char *find_mistake(const struct linked *l, size_t index)
{
	struct linked_item item, other;

	if (!strchr(l->items[index], '='))
		return "give NAME=TARGET, such as uploads=/var/lib/app/uploads";
	if (strlen(l->items[index]) >= PATH_MAX)
		return "it is too long";
	linked_get(l, index, &item);
	const char *mistake = check_name(item.name);
	if (mistake)
		return mistake;
	if (hidden_is_own(item.name) || part_name_is_unshared(item.name))
		return "dht uses that NAME itself";
	if (*item.target != '/')
		return "TARGET must be an absolute path";
	for (size_t i = 0; i < index; i++) {
		linked_get(l, i, &other);
		if (path_is_within(item.name, other.name) || path_is_within(other.name, item.name))
			return "another --link has the same NAME, or one above or below it";
	}
	return NULL;
}

int linked_check(const struct linked *l, struct fault *f)
{
	for (size_t i = 0; i < l->count; i++) {
		const char *hint = find_mistake(l, i);
		if (hint)
			return fault_set(f, EXIT_USAGE, "usage", hint,
				"'%.200s' is not a valid value for --link", l->items[i]);
	}
	return 0;
}

const char *linked_find_current(const char *rest)
{
	const char *found = NULL;

	for (const char *at = strchr(rest, '/'); at; at = strchr(at + 1, '/')) {
		if (path_is_within(at, "/.."))
			found = NULL;
		else if (!found && path_is_within(at, "/current"))
			found = at;
	}
	return found;
}

int linked_check_start(struct linked_start start, const char *folder, struct fault *f)
{
	if (!start.is_once || start.has_links || !start.had_links || start.was_removed)
		return 0;
	return fault_set(f, EXIT_USAGE, "usage",
		"repeat all its --link options; to do without them, first run 'dht follow CHANNEL "
		"FOLDER --remove'",
		"nothing is changed, because the last follower of %.300s had --link", folder);
}

/* ---- A release ---- */

static bool has_folder(const struct sums *sums, const char *name)
{
	const struct sums_entry *entry = sums_find(sums, name);

	return entry ? entry->kind == SUMS_FOLDER : sums_has_below(sums, name);
}

int linked_find_clash(const struct linked_item *item, const struct sums *sums, struct fault *f)
{
	if (sums_find(sums, item->name) || sums_has_below(sums, item->name))
		return fault_set(f, EXIT_FAILED, LINKED_CLASH,
			"leave it out with dht publish --exclude, or remove that --link",
			"cannot link %.200s: the release has that name itself", item->name);
	if (item->parent[0] && !has_folder(sums, item->parent))
		return fault_set(f, EXIT_FAILED, LINKED_CLASH,
			"publish it as a folder, which may be empty, and not as a link",
			"cannot link %.150s: the release has no folder %.130s", item->name,
			item->parent);
	return 0;
}

/* A publisher names the release before only for a release that is no rollback. */
static bool is_declared_new(const struct channel_state *s, const struct record *r)
{
	if (record_has_list(r, s->staged.previous))
		return false;
	return r->is_staged || (record_is_release(r, &s->record) && s->before.sequence != 0);
}

static bool is_older(const struct linked_past *past, const struct record *r)
{
	const struct history *h = past->history;
	uint32_t below = past->arrived ? past->arrived : r->sequence;

	for (const struct record *old = h->records; old < h->records + h->count; old++)
		if (old->sequence < below && !old->is_staged && record_has_list(old, r->list))
			return true;
	return false;
}

bool linked_is_way_back(
	const struct course *c, const struct linked_past *past, const struct record *r)
{
	uint64_t list = keep_list_id(r->list);

	if (list == c->current.list || list == past->worked->left ||
		keep_has_worked(past->worked, list))
		return true;
	if (channel_state_leaves_record(c->state) && record_is_rollback(r))
		return true;
	return !is_declared_new(c->state, r) && is_older(past, r);
}

bool linked_knows_enough(const struct course *c, const struct history *h, const struct record *r)
{
	return is_declared_new(c->state, r) || (h->count > 0 && history_find_gap(h) == 0);
}
