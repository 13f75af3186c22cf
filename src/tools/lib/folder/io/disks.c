/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/io/disks.h"

#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

#include "folder/beneath.h"
#include "sys/fd.h"

#define DISKS_MAX  64                  /* further devices share the last struct disk */
#define AHEAD      ((uint64_t)4 << 20) /* a rotating disk reads this much between two seeks */
#define AHEAD_STEP (128 << 10)         /* the kernel may ignore the rest of a longer request */

struct disk {
	dev_t device;
	pthread_mutex_t lock;
	const struct disk_file *last; /* has ordered the last stretch; NULL once it is closed */
};

static struct disk *find_disk(dev_t device)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	static struct disk disks[DISKS_MAX];
	static size_t count;
	size_t i = 0;

	pthread_mutex_lock(&lock);
	while (i < count && i < DISKS_MAX - 1 && disks[i].device != device)
		i++;
	if (i == count)
		disks[count++] = (struct disk){.device = device, .lock = PTHREAD_MUTEX_INITIALIZER};
	pthread_mutex_unlock(&lock);
	return &disks[i];
}

pthread_mutex_t *disks_lock_of(dev_t device)
{
	return &find_disk(device)->lock;
}

static void order(struct disk_file *f, uint64_t from, uint64_t end)
{
	for (; from < end; from += AHEAD_STEP)
		(void)posix_fadvise(f->fd, (off_t)from, AHEAD_STEP, POSIX_FADV_WILLNEED);
	f->ahead = end;
}

/* Orders the stretch if the disk has delivered the previous one. It waits for that only if the
 * stretch is needed now. Otherwise the thread goes on hashing, and tries again at the next read. */
static void order_in_turn(struct disk_file *f, uint64_t from, uint64_t end, bool is_needed)
{
	struct disk *d = f->disk = f->disk ? f->disk : find_disk(f->device);
	uint8_t byte;

	if ((is_needed ? pthread_mutex_lock(&d->lock) : pthread_mutex_trylock(&d->lock)) != 0)
		return;
	if (d->last && is_needed) /* reading the previous stretch's last byte waits for it */
		(void)!pread(d->last->fd, &byte, 1, (off_t)d->last->ahead - 1);
	if (!d->last || is_needed || beneath_is_cached(d->last->fd, d->last->ahead - 1)) {
		order(f, from, end);
		d->last = f;
	}
	pthread_mutex_unlock(&d->lock);
}

/* If each thread orders such a file, together they order at most half a stretch. */
static bool is_small(const struct disk_file *f, unsigned threads)
{
	return f->size <= AHEAD / 2 / threads;
}

/* Asking for a byte that is not cached starts a read out of turn. So after the first miss, which
 * sets f->disk, the rest of the file counts as not cached. */
static bool is_cached(const struct disk_file *f, uint64_t from, uint64_t end)
{
	return !f->disk && beneath_is_cached(f->fd, from) && beneath_is_cached(f->fd, end - 1);
}

void disks_read_ahead(struct disk_file *f, uint64_t at, uint64_t share, unsigned threads)
{
	uint64_t stretch = MIN(AHEAD, share / 2 / AHEAD_STEP * AHEAD_STEP);
	uint64_t from = MAX(f->ahead, at), end = MIN(from + stretch, f->size);

	if (from > at + stretch || from >= end)
		return;
	if (is_small(f, threads))
		order(f, from, end);
	else if (is_cached(f, from, end))
		f->ahead = end;
	else
		order_in_turn(f, from, end, from == at);
}

void disks_close(struct disk_file *f)
{
	if (f->disk) {
		pthread_mutex_lock(&f->disk->lock);
		if (f->disk->last == f)
			f->disk->last = NULL;
		pthread_mutex_unlock(&f->disk->lock);
	}
	fd_close(f->fd);
}
