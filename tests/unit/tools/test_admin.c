/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "service.h"
#include "sys/clock.h"
#include "tools/dhtctl/admin.h"

static void options_are_settled(void **)
{
	struct admin a = {};

	admin_init(&a);
	assert_string_equal(a.varlink.path, "/run/dht/control");
	assert_int_equal(a.console.output, OUTPUT_TABLE);
	for (int i = 1; admin_outputs[i - 1]; i++) {
		a.flags.output = i;
		a.flags.socket = "x";
		admin_init(&a);
		assert_string_equal(a.varlink.path, "x");
		assert_string_equal(output_names[a.console.output - 1], admin_outputs[i - 1]);
	}
}

static void answers_come_over_one_connection(void **)
{
	static const struct step steps[] = {SAYS("{\"parameters\":{\"a\":1}}"),
		SAYS("{\"error\":\"org.varlink.service.InvalidParameter\"}")};
	struct admin a = {.flags.socket = service_path()};
	struct service service;
	json_t *reply;

	service_start(&service, steps, countof(steps));
	console_init(&a.console, "dhtctl");
	admin_init(&a);
	reply = admin_ask(&a, CONTROL "GetStatus", NULL);
	assert_int_equal(reply_number(reply, "a"), 1);
	json_decref(reply);
	assert_null(admin_ask(&a, CONTROL "SetLogLevel", NULL));
	assert_int_equal(admin_explain_value(&a, "loud", "a level", "quiet"), EXIT_USAGE);
	assert_string_equal(a.console.fault.message, "'loud' is not a level");
	assert_string_equal(a.console.fault.hint, "quiet");
	a.console.fault = (struct fault){};
	assert_int_equal(admin_end(&a, 5), 5);
	service_end(&service);
	assert_string_equal(service.calls[0], "{\"method\":\"org.dht.Control.GetStatus\"}");
}

static void only_an_interrupt_is_forgotten(void **)
{
	struct admin a = {};

	assert_false(admin_interrupted(&a));
	fault_set(&a.console.fault, EXIT_FAILED, "closed", NULL, "x");
	assert_false(admin_interrupted(&a));
	assert_int_equal(admin_explain_value(&a, "x", "a level", ""), EXIT_FAILED);
	a.console.fault = (struct fault){};
	fault_set(&a.console.fault, EXIT_FAILED, "interrupted", NULL, "x");
	assert_true(admin_interrupted(&a));
	assert_int_equal(a.console.fault.status, 0);
}

static void pauses_end(void **)
{
	struct admin a = {.varlink = {.interrupt_fd = -1, .output_fd = -1}};
	uint64_t start = clock_ms();

	assert_false(admin_pause(&a, start + 20));
	assert_true(clock_ms() >= start + 20);
	assert_false(admin_pause(&a, start));
	a.varlink.interrupt_fd = eventfd(1, 0);
	assert_true(admin_pause(&a, CLOCK_NEVER));
	assert_true(admin_pause(&a, start));
	close(a.varlink.interrupt_fd);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(options_are_settled),
		cmocka_unit_test(answers_come_over_one_connection),
		cmocka_unit_test(only_an_interrupt_is_forgotten),
		cmocka_unit_test(pauses_end),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
