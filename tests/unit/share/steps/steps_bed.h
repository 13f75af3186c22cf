/* SPDX-License-Identifier: BSD-2-Clause */
/* A follower's surroundings for the tests of steps.h. Lists are letters. After begin(), the
 * follower is idle at release 4 with the list 'a', and has the whole history. */
#ifndef DHT_TESTS_UNIT_SHARE_STEPS_STEPS_BED_H
#define DHT_TESTS_UNIT_SHARE_STEPS_STEPS_BED_H

#include "share/steps/steps.h"
#include "unit/unit.h"

#define FINGERPRINT 77

static const struct addr here = {{{1}}, 8480};

static struct steps steps;
static struct steps_view view;
static struct channel_state records;
static struct probation note; /* on the disk */
static bool is_kept[256], fails_switch;
static uint64_t now_ms;
static char actions[200];

static inline struct course_release release(uint32_t sequence, uint8_t list)
{
	return (struct course_release){sequence, keep_list_id((uint8_t[32]){list})};
}

static inline struct steps_event switch_link(void)
{
	note = course_before_switch(&view.course, &steps.target);
	if (!fails_switch) {
		view.course.current = course_release_of(&steps.target);
		view.owes_command = true;
	}
	return (struct steps_event){STEPS_STEP_ENDED, .has_failed = fails_switch};
}

static inline struct steps_event carry_out(enum steps_action action)
{
	switch (action) {
	case STEPS_SAVE_RECORDS: return (struct steps_event){.kind = STEPS_RECORDS_SAVED};
	case STEPS_SWITCH: return switch_link();
	case STEPS_GO_BACK:
		if (fails_switch)
			break;
		view.course.current = note.former;
		view.owes_command = true;
		return (struct steps_event){.kind = STEPS_WENT_BACK};
	case STEPS_NOTE_SUCCESS: view.owes_command = false; break;
	default: break;
	}
	return (struct steps_event){.kind = STEPS_GO_ON};
}

static inline void write_action(enum steps_action action)
{
	static const char *const names[] = {"", "save", "history", "look-up", "", "stop", "abandon",
		"reserve", "report", "switch", "back", "command", "success", "fail-turn"};
	static const char *const jobs[] = {"", "fetch", "", "clean", "delete", "check", "repair"};
	size_t len = strlen(actions);

	assert_true(len < sizeof(actions) - 20);
	snprintf(actions + len, sizeof(actions) - len, "%s%s", len ? " " : "",
		action == STEPS_START_JOB ? jobs[steps.step] : names[action]);
}

/* Returns the names of the actions that follow. */
static inline const char *handle(struct steps_event event)
{
	for (*actions = '\0';;) {
		view.course.probation = note;
		const struct record *next = course_to_run(&view.course);
		view.has_target = is_kept[steps.target.list[0]];
		view.has_next = next && is_kept[next->list[0]];
		enum steps_action action = steps_next(&steps, &view, &event, now_ms);
		if (steps.has_note)
			note = view.course.probation;
		if (action == STEPS_WAIT)
			return actions;
		write_action(action);
		event = carry_out(action);
	}
}

static inline const char *after(uint64_t ms)
{
	now_ms += ms;
	return handle((struct steps_event){.kind = STEPS_WAKE});
}

static inline const char *wake(void)
{
	return after(0);
}

/* As in the program, a wake follows each end of a job. */
static inline const char *ends(struct steps_event event)
{
	static char all[2 * sizeof(actions)];
	size_t len = strlen(strcpy(all, handle(event)));

	wake();
	snprintf(all + len, sizeof(all) - len, "%s%s", len && *actions ? " " : "", actions);
	return all;
}

static inline const char *step_succeeds(void)
{
	assert_true(steps.attempt.is_running);
	if (steps.step == STEP_FETCH)
		is_kept[steps.target.list[0]] = true;
	return ends((struct steps_event){STEPS_STEP_ENDED, .fingerprint = FINGERPRINT});
}

static inline const char *step_fails(void)
{
	assert_true(steps.attempt.is_running);
	return ends((struct steps_event){STEPS_STEP_ENDED, .has_failed = true});
}

static inline const char *command_ends(bool has_failed, bool has_changed_files)
{
	assert_true(steps.command.attempt.is_running);
	return ends((struct steps_event){
		STEPS_COMMAND_ENDED, has_failed, .has_changed_files = has_changed_files});
}

#define command_succeeds()   command_ends(false, false)
#define command_fails()      command_ends(true, false)
#define does(call, expected) assert_string_equal(call, expected)

static inline struct record record_of(uint32_t sequence, uint8_t list)
{
	return (struct record){sequence, .list = {list}, .previous = {records.record.list[0]},
		.bytes = {(uint8_t)sequence, list}};
}

/* These three do not wake the follower. */
static inline void publish(uint32_t sequence, uint8_t list)
{
	records = (struct channel_state){.record = record_of(sequence, list)};
}

static inline void stage(uint32_t sequence, uint8_t list)
{
	records.staged = record_of(sequence, list);
	records.staged.is_staged = true;
}

static inline void give_turn(void)
{
	records.staged.machine = here;
	records.staged.bytes[2] = 1;
}

/* A new process on the same disk. */
static inline const char *restart(bool is_barred)
{
	steps = (struct steps){};
	return handle((struct steps_event){
		STEPS_START, .has_changed_files = is_barred, .saved = records.record.sequence});
}

static inline void begin_empty(void)
{
	records = (struct channel_state){};
	view = (struct steps_view){.course = {&records, here, .has_command = true}};
	note = (struct probation){};
	memset(is_kept, 0, sizeof(is_kept));
	fails_switch = false;
	now_ms = 1000000;
	does(restart(false), "");
}

static inline void begin(void)
{
	begin_empty();
	publish(4, 'a');
	view.course.current = release(4, 'a');
	is_kept['a'] = true;
	does(restart(false), "");
	for (uint8_t number = 1; number < 4; number++)
		history_add(&steps.overtaken.history, &(struct record){number, .list = {number}});
	does(wake(), "save clean");
	does(step_succeeds(), "check");
	does(step_succeeds(), "");
}

/* It switches to release 5 with the list 'b', and the command is running. */
static inline void begin_command(void)
{
	begin();
	publish(5, 'b');
	does(wake(), "save stop fetch");
	does(step_succeeds(), "switch stop command");
}

/* That has succeeded, and an old release is being deleted. */
static inline void begin_deletion(void)
{
	begin_command();
	does(command_succeeds(), "success clean");
	view.has_leaving = true;
	does(step_succeeds(), "delete");
}

/* As begin_command(), in its turn. */
static inline void begin_turn(void)
{
	begin();
	stage(5, 'b');
	give_turn();
	does(wake(), "save stop fetch");
	does(step_succeeds(), "switch stop command");
}

#endif
