/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch_list/fetch_list.h"

#include <errno.h>

#include "session/session.h"
#include "share/fetch_list/summary.h"
#include "share/peer_settings.h"

struct command {
	const struct fetch_list_conf *conf;
	struct fault *fault;
	struct fetcher fetcher;
	struct list_file list;
	struct dest_folder folder;

	/* What is known about the folder. It is found out anew once the folder is locked. */
	struct former former;
	struct update update;
	struct leftovers leftovers;
	struct saved_lists saved;
};

static void init_plan(struct command *c)
{
	c->former = (struct former){.fetcher = &c->fetcher, .folder = &c->folder};
	c->update = (struct update){.fetcher = &c->fetcher,
		.target = &c->folder,
		.sums = &c->list.sums,
		.sha256 = c->list.sha256,
		.former = &c->former,
		.in_place = c->conf->in_place,
		.fixes_modes = true,
		.is_dry = c->conf->is_dry};
	update_init(&c->update);
	c->leftovers = (struct leftovers){&c->update, c->list.path, .deletes = c->conf->deletes};
	c->saved = (struct saved_lists){&c->update, &c->leftovers, &c->list,
		.saves = c->conf->hash || c->list.sums.is_index};
}

static void fini_plan(struct command *c)
{
	update_fini(&c->update);
	former_fini(&c->former);
}

static void survey(struct command *c)
{
	if (update_wants_any(&c->update) || saved_lists_keep_track(&c->saved))
		update_survey(&c->update, c->conf->deletes);
}

/* ---- A folder that is the release already ---- */

static bool has_nothing_to_do(struct command *c)
{
	if (update_has_traces(&c->update))
		return false;
	saved_lists_read(&c->saved);
	if (saved_lists_lack_list(&c->saved) || !update_matches(&c->update))
		return false;
	survey(c);
	for (size_t i = 0; c->conf->deletes && i < c->former.sums.count; i++)
		if (leftovers_has(&c->leftovers, &c->former.sums.entries[i]))
			return false;
	return !update_has_traces(&c->update) && saved_lists_confirm(&c->saved) &&
	       c->fault->status == 0;
}

/* Taking the lock would change the folder, and wake what watches it. So a dry run looks first,
 * without the lock. */
static bool is_done_already(struct command *c)
{
	c->update.is_dry = true;
	if (has_nothing_to_do(c)) {
		update_add_up_sizes(&c->update);
		return true;
	}
	fini_plan(c);
	init_plan(c);
	dest_folder_forget(&c->folder);
	fetcher_save_hashes(&c->fetcher);
	return false;
}

/* ---- Changing the folder ---- */

/* The steps that follow the renames. */
static void finish_switch(void *command)
{
	struct command *c = command;
	struct update *u = &c->update;

	if (update_is_going_well(u)) {
		leftovers_delete_partial(&c->leftovers, true);
		if (c->conf->deletes) {
			update_remove_stages(u);
			leftovers_delete(&c->leftovers, true);
		}
	}
	update_confirm(u, saved_lists_lack_list(&c->saved));
	if (update_is_going_well(u))
		saved_lists_finish(&c->saved);
	list_file_discard(&c->list);
}

static void change_folder(struct command *c)
{
	struct update *u = &c->update;

	/* An update that cannot end is not begun. */
	if (u->is_staging && !update_is_going_well(u))
		return;
	if (c->conf->deletes)
		leftovers_delete_partial(&c->leftovers, false);
	if (!leftovers_plan_space(&c->leftovers))
		return;
	/* The names are recorded just before the first of them changes. */
	if (!u->is_staging && saved_lists_begin(&c->saved) != 0)
		return;
	if (!update_gather(u))
		return;
	if (u->is_staging && saved_lists_begin(&c->saved) != 0)
		return;
	update_switch(u, finish_switch, c);
}

static int run_dry(struct command *c)
{
	if (leftovers_plan_space(&c->leftovers))
		update_gather(&c->update);
	if (c->fault->status != 0)
		return c->fault->status;
	return summary_of_dry_run(&c->update, &c->leftovers, &c->saved);
}

static int run_locked(struct command *c)
{
	/* A list may be older than the closed folder that it lies in, but then it is private. */
	c->update.lacks_modes = !(c->list.sums.is_index && c->list.is_public) &&
	                        peer_settings_have_key();
	user_cache_cover(&c->fetcher.fetch.cache, c->conf->folder, USER_CACHE_LISTED);
	saved_lists_read(&c->saved);
	saved_lists_accept(&c->saved);
	if (!update_plan(&c->update))
		return c->fault->status;
	survey(c);
	if (c->conf->is_dry)
		return run_dry(c);
	change_folder(c);
	update_hand_over(&c->update);
	return c->fault->status ? c->fault->status : summary_of_update(&c->update, &c->leftovers);
}

/* ---- The list and the lock ---- */

/* A dry run must not download the list into the folder. */
static int get_list(struct command *c)
{
	bool uses_folder = !c->conf->is_dry ||
	                   list_file_is_in(&c->list, &c->fetcher, c->folder.top);

	c->list.old = saved_lists_find_old(&c->saved);
	return list_file_get(&c->list, &c->fetcher, uses_folder ? &c->folder : NULL, c->conf->url);
}

static int run_in_folder(struct command *c)
{
	const struct fetch_list_conf *conf = c->conf;
	int error = dest_folder_open(&c->folder, conf->folder, !conf->is_dry);

	if (error != 0 && !(error == ENOENT && conf->is_dry))
		return fetcher_folder_fault(&c->fetcher, &c->folder, error);
	bool has_list = !conf->hash || list_file_is_in(&c->list, &c->fetcher, c->folder.top);
	if (has_list && conf->hash && get_list(c) != 0)
		return c->fault->status;
	if (has_list && !conf->is_dry && is_done_already(c))
		return summary_of_update(&c->update, &c->leftovers);
	if (c->fault->status == 0 && c->folder.top >= 0)
		fetcher_lock(&c->fetcher, &c->folder, !conf->is_dry);
	if (c->fault->status == 0 && !has_list)
		get_list(c);
	return c->fault->status ? c->fault->status : run_locked(c);
}

/* Tells `dht progress` when the fetch begins, and how it has ended. */
static int run_and_report(struct command *c)
{
	struct fetch *fetch = &c->fetcher.fetch;

	if (!c->conf->is_dry)
		reporter_begin(fetch->reporter, REPORTER_LIST, c->list.sha256, c->conf->folder);
	init_plan(c);
	int status = run_in_folder(c);
	list_file_discard(&c->list);
	update_leave(&c->update);
	struct fault result = *c->fault;
	update_missing_fault(&c->update, &result);
	reporter_end(fetch->reporter, REPORTER_LIST, &result, !fetch->unanswered);
	fini_plan(c);
	return status;
}

int fetch_list_run(struct session *s, const struct fetch_list_conf *conf)
{
	struct command c = {.conf = conf, .fault = &s->console.fault};

	list_file_init(&c.list, conf->hash ? conf->hash->bytes : NULL);
	int status = conf->hash ? 0 : list_file_read(&c.list, &s->console, conf->list);
	if (status == 0) {
		status = fetcher_init(&c.fetcher, s, &conf->fetch, c.list.sha256);
		if (status == 0)
			status = run_and_report(&c);
		fetcher_fini(&c.fetcher);
	}
	list_file_fini(&c.list);
	return status;
}
