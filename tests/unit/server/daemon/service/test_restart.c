/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <systemd/sd-bus.h>
#include <systemd/sd-id128.h>
#include <unistd.h>

#include "daemon/service/restart.h"

#include "../own_folder.h"

#define UNIT "/org/freedesktop/systemd1/unit/dht_2eservice"
#define JOB  "/org/freedesktop/systemd1/job/7"

/* A bus where the test plays systemd, and nothing else is connected. */
struct fake {
	int listening;
	pthread_t thread;
	_Atomic(bool) over;
	const char *type; /* the type of systemd's job; NULL: there is none */
	bool mute;        /* does not answer the login */
	bool refuses;     /* answers with errors */
	bool is_odd;      /* answers with another type of value */
	int asked;
};

static int answer_get(sd_bus_message *m, const struct fake *f)
{
	const char *interface, *name;

	assert_true(sd_bus_message_read(m, "ss", &interface, &name) > 0);
	if (f->is_odd)
		return sd_bus_reply_method_return(m, "v", "t", UINT64_C(1));
	if (strcmp(sd_bus_message_get_path(m), UNIT) == 0) {
		assert_string_equal(interface, "org.freedesktop.systemd1.Unit");
		assert_string_equal(name, "Job");
		return sd_bus_reply_method_return(
			m, "v", "(uo)", f->type ? 7 : 0, f->type ? JOB : "/");
	}
	assert_string_equal(sd_bus_message_get_path(m), JOB);
	assert_string_equal(interface, "org.freedesktop.systemd1.Job");
	assert_string_equal(name, "JobType");
	return sd_bus_reply_method_return(m, "v", "s", f->type);
}

static int on_message(sd_bus_message *m, void *owner, sd_bus_error *)
{
	struct fake *f = owner;
	uint32_t pid;

	if (!sd_bus_message_is_method_call(m, NULL, NULL))
		return 0; /* the bus sends this to itself when its client has gone */
	if (sd_bus_message_is_method_call(m, "org.freedesktop.DBus", "Hello"))
		return sd_bus_reply_method_return(m, "s", ":1.1");
	f->asked++;
	if (f->refuses)
		return sd_bus_reply_method_errorf(m, SD_BUS_ERROR_ACCESS_DENIED, "no");
	if (sd_bus_message_is_method_call(m, "org.freedesktop.systemd1.Manager", "GetUnitByPID")) {
		assert_true(sd_bus_message_read(m, "u", &pid) > 0);
		assert_int_equal(pid, 0);
		return sd_bus_reply_method_return(m, "o", UNIT);
	}
	if (sd_bus_message_is_method_call(m, "org.freedesktop.DBus.Properties", "Get"))
		return answer_get(m, f);
	return 0;
}

static void serve(struct fake *f, int fd)
{
	sd_id128_t id = SD_ID128_MAKE(
		01, 02, 03, 04, 05, 06, 07, 08, 09, 0a, 0b, 0c, 0d, 0e, 0f, 10);
	sd_bus *bus;

	assert_true(sd_bus_new(&bus) >= 0);
	assert_true(sd_bus_set_fd(bus, fd, fd) >= 0);
	assert_true(sd_bus_set_server(bus, true, id) >= 0);
	assert_true(sd_bus_add_filter(bus, NULL, on_message, f) >= 0);
	assert_true(sd_bus_start(bus) >= 0);
	while (!atomic_load(&f->over)) {
		int n = sd_bus_process(bus, NULL);
		if (n < 0)
			break;
		if (n == 0)
			sd_bus_wait(bus, 10000);
	}
	sd_bus_close(bus);
	sd_bus_unref(bus);
}

static void *run(void *arg)
{
	struct fake *f = arg;
	struct pollfd p = {.fd = f->listening, .events = POLLIN};

	while (!atomic_load(&f->over) && poll(&p, 1, 10) == 0)
		;
	if (!f->mute && (p.revents & POLLIN))
		serve(f, accept4(f->listening, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK));
	return NULL;
}

static bool ask(struct fake *f)
{
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	char address[200];

	f->listening = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	strncpy(at.sun_path, folder_path(&folder, "bus"), sizeof(at.sun_path) - 1);
	unlink(at.sun_path);
	assert_int_equal(bind(f->listening, (struct sockaddr *)&at, sizeof(at)), 0);
	assert_int_equal(listen(f->listening, 1), 0);
	snprintf(address, sizeof(address), "unix:path=%s", at.sun_path);
	setenv("DBUS_SYSTEM_BUS_ADDRESS", address, 1);
	setenv("NOTIFY_SOCKET", "/nonexistent", 1);
	assert_int_equal(pthread_create(&f->thread, NULL, run, f), 0);
	alarm(HANG_S);
	bool is = restart_is_meant(false);
	alarm(0);
	atomic_store(&f->over, true);
	pthread_join(f->thread, NULL);
	close(f->listening);
	return is;
}

/* The answer, and how many questions the bus was asked. sd-bus waits in the kernel, and only for
 * RESTART_ASK_MS. So a wrong answer counts only if it has come sooner. */
static void expect(struct fake how, bool is, int asked)
{
	struct fake f;
	bool got;
	uint64_t end_ms = test_real_ms() + HANG_MS, start_ms;

	do {
		start_ms = test_real_ms();
		assert_true(start_ms < end_ms);
		f = how;
		got = ask(&f);
	} while (
		(got != is || f.asked != asked) && test_real_ms() - start_ms >= RESTART_ASK_MS - 1);
	assert_true(got == is);
	assert_int_equal(f.asked, asked);
}

static void a_job_says_what_it_is(void **)
{
	static const char *const others[] = {"stop", "start", "try-restart", "", "restarts"};

	expect((struct fake){.type = "restart"}, true, 3);
	for (size_t i = 0; i < countof(others); i++)
		expect((struct fake){.type = others[i]}, false, 3);
	expect((struct fake){.type = NULL}, false, 2);
}

static void errors_are_no_restart(void **)
{
	expect((struct fake){.type = "restart", .refuses = true}, false, 1);
	expect((struct fake){.type = "restart", .is_odd = true}, false, 2);
}

static void a_bus_that_says_nothing_is_not_waited_for(void **)
{
	struct fake f = {.mute = true};
	uint64_t start_ms = test_real_ms();

	assert_false(ask(&f));
	uint64_t took_ms = test_real_ms() - start_ms;
	assert_true(took_ms >= RESTART_ASK_MS - 1);
	TIMED("asking a silent bus", took_ms, 2000);
}

static void without_a_bus_or_systemd_it_is_none(void **)
{
	setenv("DBUS_SYSTEM_BUS_ADDRESS", "unix:path=/nonexistent/bus", 1);
	setenv("NOTIFY_SOCKET", "/nonexistent", 1);
	assert_false(restart_is_meant(false));
	assert_true(restart_is_meant(true));
	unsetenv("NOTIFY_SOCKET");
	assert_false(restart_is_meant(false));
	assert_false(restart_is_meant(true));
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(a_job_says_what_it_is),
		TEST(errors_are_no_restart),
		TEST(a_bus_that_says_nothing_is_not_waited_for),
		TEST(without_a_bus_or_systemd_it_is_none),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
