/* SPDX-License-Identifier: BSD-2-Clause */
/* Applies a server's plan, and rolls it back on failure. */
#include "tools/dhtctl/setup/server_setup_impl.h"

#include <errno.h>
#include <unistd.h>

#include "setup/effective_config.h"

/* Backs up a file in the server's storage.path for a rollback. If the server leaves another
 * cluster, the file is set aside for good: its records and members must not get into this one. */
static int remember_stored(struct setup *s, const char *name)
{
	char folder[PATH_MAX / 2], path[PATH_MAX];
	struct fault *f = s->fault;

	effective_config_text(s->server, "storage.path", folder, sizeof(folder));
	snprintf(path, sizeof(path), "%s/%s", folder, name);
	if (!*folder)
		return 0;
	if (!s->dhtd->leaves)
		return undo_remember_copy(&s->undo, path, f);
	if (undo_remember(&s->undo, path, true, f) != 0)
		return f->status;
	return unlink(path) != 0 && errno != ENOENT ? fault_file(f, errno, "remove", path) : 0;
}

static int start_server(struct setup *s)
{
	struct dhtd_setup *d = s->dhtd;

	if (!s->resumes && !s->files[SETUP_SERVER].text && !s->files[SETUP_KEY].text &&
		await_is_current(s))
		return changes_enable(s, &d->unit);
	/* A new member copies the cluster's records at once, even if the join then fails. */
	if (!d->is_member) {
		d->unit.restarted = true;
		if (!changes_systemctl("stop", d->unit.name, s->fault) ||
			((s->joins || d->leaves) && remember_stored(s, "state") != 0) ||
			remember_stored(s, "members") != 0)
			return s->fault->status;
	}
	changes_restart(s, &d->unit);
	varlink_close(&d->admin->varlink);
	return s->fault->status ? s->fault->status : changes_enable(s, &d->unit);
}

/* Waits for the cluster. A token may name servers that have left since, and as seeds they would
 * count as missing members. So the live members take their place. */
static int meet_cluster(struct setup *s)
{
	const struct planned *p = &s->files[SETUP_SERVER];

	if (await_cluster(s) != 0 || !await_renew_seeds(s) || !p->text ||
		!json_object_get(p->settings, "cluster.seeds"))
		return s->fault->status;
	json_object_set_new(p->settings, "cluster.seeds", plan_seed_list(s));
	if (changes_rewrite(s, SETUP_SERVER) == 0)
		json_decref(admin_ask(s->dhtd->admin, CONTROL "Reload", NULL));
	return s->fault->status;
}

/* Removes the servers that dht-share has found so far. They may be another cluster's, and would
 * still be used if the setting `server` is the same as then. */
static int forget_discovered(struct setup *s)
{
	static const char path[] = SERVER_NAMES_SHARE_FILE;

	if (s->dhtd->is_member || access(path, F_OK) != 0)
		return 0;
	s->share_unit.restarted |= s->share_unit.was_active;
	if ((s->share_unit.was_active &&
		    !changes_systemctl("stop", s->share_unit.name, s->fault)) ||
		undo_remember(&s->undo, path, false, s->fault) != 0)
		return s->fault->status;
	return unlink(path) == 0 ? 0 : fault_file(s->fault, errno, "remove", path);
}

static void roll_back(struct setup *s)
{
	struct dhtd_setup *d = s->dhtd;

	changes_ignore_interrupts(s);
	d->admin->varlink.interrupt_fd = -1;
	if (d->unit.restarted && !d->is_member) {
		await_leaving(s);
		/* Stop the server before the files are restored: it writes them on exit. */
		changes_systemctl("stop", d->unit.name, NULL);
	}
	changes_roll_back(s, &d->unit);
}

/* With a share key, dht fetch needs the service even if nothing is shared. */
static bool wants_share(const struct setup *s)
{
	return s->args->share.count > 0 || (s->encrypts && s->share);
}

int apply_all(struct setup *s)
{
	struct dhtd_setup *d = s->dhtd;

	d->unit.was_active = changes_systemctl("is-active", d->unit.name, NULL);
	s->share_unit.was_active = changes_systemctl("is-active", s->share_unit.name, NULL);
	if (setup_pause(s, 0) == 0 && changes_write(s) == 0 && start_server(s) == 0 &&
		(d->seed_count == 0 || meet_cluster(s) == 0) && forget_discovered(s) == 0 &&
		changes_start_share(s, wants_share(s), d->unit.restarted) == 0 &&
		changes_follow(s) == 0)
		return 0;
	setup_pause(s, 0);
	roll_back(s);
	return s->fault->status;
}
