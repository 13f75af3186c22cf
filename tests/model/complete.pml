/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What a server may say of a hash after stops, starts, crashes, cuts and joins.
 *
 * Three servers own one hash; two copies make a write quorum. One provider is announced and
 * withdrawn, each at any server. Spin tries every order of steps with up to FAULTS faults, and looks
 * at a lookup at every server in every state. README.md has the rules and the promises.
 *
 * What happens:
 *   -DFAULTS=n  at most n stops, wrong suspicions and copies that do not arrive
 *   -DOLD       all have version 1 at first; it is withdrawn. Without: nobody has anything
 *   -DOTHERS    the hash has other providers, so no owner ever says 'nobody'
 *   -DJOIN      each server is a cluster of one at first
 *   -DLOSS      also: one disk is lost, or one server is declared gone for good
 *   -DGRACE     nothing is held against a server while it has to compare: this takes about a second
 * Rules that may be there or not:
 *   -DLATE      a server that has waited for long enough is COMPLETE with what it got
 *   -DFIRST     a PARTIAL server is content with the first COMPLETE owner that has the record
 * Rules taken away, to see what they are for:
 *   -DNO_ANEW   nobody compares again when a server goes out of sight
 *   -DONE_WAY   a server that compares again does not make the other one do so
 *   -DNO_ASK    a COMPLETE server answers alone though it has not compared with everybody
 *   -DNO_DOUBT  a server that was cut off stays COMPLETE
 */
#define N 3 /* replicas */
#define W 2 /* write_quorum */
#ifndef FAULTS
#define FAULTS 1
#endif
#ifndef ANY_FIRST
#define ANY_FIRST 0
#endif
#ifndef LAST
#define LAST 2 /* the last version; odd ones are announced, even ones withdrawn */
#endif

/* A set of servers is a byte: bit i stands for server i. */
#define ALL       ((1 << N) - 1)
#define bit(i)    (1 << (i))
#define has(m, i) (((m) >> (i)) & 1)
#define size(m)   (has(m, 0) + has(m, 1) + has(m, 2))
#define max(a, b) ((a) > (b) -> (a) : (b))
#define min(a, b) ((a) < (b) -> (a) : (b))

/* On disk. */
byte copy[N];  /* the version that it has; 0: nothing */
byte known[N]; /* the members on its list, with itself */

/* In memory. */
byte up;       /* the servers that run */
byte sees[N];  /* those that it takes for alive */
byte unsynced[N]; /* of these: those with which it has to compare */
byte whole;    /* those that are COMPLETE; the others are PARTIAL */
byte with[N];  /* of a PARTIAL one: those that were COMPLETE when it compared with them */

/* The write under way: its version, its coordinator, the servers that are to store it, and those
 * that have. */
byte next = 1, w_ver, w_by, w_to, w_got;
bool w_said; /* status 0 */

/* For the promises, and to limit what happens. */
byte faults;
byte had[N]; /* the highest version that the disk ever had */
byte acked;  /* the highest version that W disks had when status 0 was said */
byte gone;   /* the servers that are gone for good */
byte heard;  /* those that were told so */
bool spent;  /* a disk or a server was lost */
byte fresh;  /* whose disk is new, and has not been compared with all the others yet */
byte refill; /* those with which it has been compared */

/* Scratch: 0 between two steps. */
byte x, y, z, found, nobody, first, excused, reach[N];

/* Two servers can talk when each takes the other for alive. */
#define pair(i, j) (has(sees[i], j) && has(sees[j], i))
#define away(i)    size(known[i] & ~sees[i] & ~bit(i))

#ifdef OTHERS
#define silent(i) 0
#define tells(i)  1
#else
#define silent(i) (copy[i] == 0)
#define tells(i)  (copy[i] & 1)
#endif

/* What x says. Where the rules leave open which servers it asks, the oldest answer
 * counts. */
inline lookup() {
	found = copy[x]; nobody = 0; first = 255;
	for (y : 0 .. N - 1) {
		if
		:: y != x && has(reach[x], y) ->
			found = max(found, copy[y]);
			nobody = nobody + (has(whole, y) && !unsynced[y] && silent(y));
#ifdef FIRST
			first = (has(whole, y) && (ANY_FIRST || !unsynced[y]) && tells(y) ->
				min(first, max(copy[x], copy[y])) : first)
#endif
		:: else
		fi
	}
	if
	:: !has(whole, x) -> found = (first != 255 -> first : found)
#ifdef NO_ASK
	:: has(whole, x) && !silent(x) -> found = copy[x]
#else
	:: has(whole, x) && !silent(x) ->
		found = copy[x];
		for (y : 0 .. N - 1) {
			found = (has(unsynced[x] & reach[x], y) -> max(found, copy[y]) : found)
		}
#endif
	:: has(whole, x) && silent(x) && !unsynced[x] && nobody >= N - W -> found = 0
	:: else
	fi
}

/*
 * No promise is broken while a copy is on its way to x, nor while those who can talk to x have not
 * the same view of who is alive. With -DGRACE it is none either while x has to compare.
 */
inline excuse() {
	excused = w_ver && has(w_to, x);
#ifdef GRACE
	excused = excused || (unsynced[x] & reach[x]);
#endif
	for (y : 0 .. N - 1) {
		excused = excused || has(reach[x], y) && (sees[y] | bit(y)) != reach[x]
	}
}

/* The disks that x reaches overlap with any W of N. */
#define enough (size(spent -> reach[x] & ~fresh : reach[x]) > N - W)

inline promises() {
	for (x : 0 .. N - 1) {
		reach[x] = bit(x);
		for (y : 0 .. N - 1) { reach[x] = reach[x] | (pair(x, y) -> bit(y) : 0) }
	}
	for (x : 0 .. N - 1) {
		lookup(); excuse();
		excused = excused || !has(up, x);
		assert(excused || found >= had[x]);           /* P2 */
		assert(excused || !enough || found >= acked); /* P1, P4 */
		for (y : 0 .. N - 1) {
			assert(excused || w_ver || !has(reach[x], y) || found >= copy[y]) /* P3 */
		}
	}
	for (x : 0 .. N - 1) { reach[x] = 0 };
	x = 0; y = 0; found = 0; nobody = 0; first = 0; excused = 0
}

/* When a PARTIAL copy becomes COMPLETE. */
#define by_many(i) (size(with[i]) >= N - W + 1)
#define by_one(i)  (!unsynced[i] && (with[i] & sees[i]))
#define by_few(i)  (!unsynced[i] && away(i) < W)
#ifdef LATE
#define by_time(i) (!unsynced[i])
#else
#define by_time(i) 0
#endif
#define can_finish(i) (by_many(i) || by_one(i) || by_few(i) || by_time(i))

/* When all see each other and nothing is due, all are COMPLETE and have the newest version. */
#define newest  max(max(copy[0], copy[1]), copy[2])
#define met(i)  (has(gone, i) || has(up, i) && !unsynced[i] && (sees[i] | bit(i)) == (ALL & ~gone))
#define fine(i) (has(gone, i) || copy[i] == newest && (has(whole, i) || can_finish(i)))
inline rest() {
	assert(w_ver || !met(0) || !met(1) || !met(2) ||
		newest >= acked && fine(0) && fine(1) && fine(2))
}

inline keep(i, v) { copy[i] = max(copy[i], v); had[i] = max(had[i], copy[i]) }

inline start(i) {
	atomic { !has(up | gone, i) -> d_step {
		up = up | bit(i);
		whole = (known[i] == bit(i) -> whole | bit(i) : whole);
		printf("%d starts\n", i) } }
}

/* A stop or a crash: the disk stays as it is. */
inline stop(i) {
	atomic { has(up, i) && faults < FAULTS -> d_step {
		faults++;
		up = up & ~bit(i); whole = whole & ~bit(i); sees[i] = 0; unsynced[i] = 0;
		with[i] = 0;
		if
		:: w_ver && w_by == i -> w_ver = 0; w_by = 0; w_to = 0; w_got = 0; w_said = 0
		:: else
		fi;
		printf("%d stops\n", i) } }
}

/* j comes into sight of i. A write that is under way goes to it, too. */
inline arrive(i, j) {
	known[i] = known[i] | bit(j);
#ifndef NO_DOUBT
	if
	:: !has(sees[i], j) && away(i) >= W -> whole = whole & ~bit(i); with[i] = 0
	:: else
	fi;
#endif
	sees[i] = sees[i] | bit(j);
	unsynced[i] = unsynced[i] | bit(j);
	w_to = (w_ver && w_by == i && !has(w_got, j) -> w_to | bit(j) : w_to)
}

inline meet(i, j) {
	atomic { i < j && has(up, i) && has(up, j) && !pair(i, j) -> d_step {
		arrive(i, j); arrive(j, i);
		printf("%d and %d see each other\n", i, j) } }
}

/* i hears from j who is a member. */
#define dropped(i, j) (has(heard, i) || has(heard, j) -> gone : 0)
#define members(i, j) ((known[i] | known[j]) & ~dropped(i, j))
inline hello(i, j) {
	atomic { pair(i, j) && (known[i] != members(i, j) || has(heard, j) && !has(heard, i)) ->
		d_step {
		known[i] = members(i, j); heard = heard | has(heard, j) << i;
		printf("%d hears from %d who is a member\n", i, j) } }
}

/* i compares again with all that it sees, and these with i. */
inline anew(i) {
	for (z : 0 .. N - 1) {
		if
		:: pair(i, z) ->
			unsynced[i] = unsynced[i] | bit(z);
#ifndef ONE_WAY
			unsynced[z] = unsynced[z] | bit(i)
#endif
		:: else
		fi
	}
	z = 0
}

/* i takes j for gone. It may be wrong, and j may still see i. */
inline miss(i, j) {
	atomic { has(sees[i], j) && (faults < FAULTS || !pair(i, j)) -> d_step {
		faults = faults + pair(i, j);
		sees[i] = sees[i] & ~bit(j); unsynced[i] = unsynced[i] & ~bit(j);
#ifndef NO_ANEW
		anew(i);
#endif
		printf("%d loses sight of %d\n", i, j) } }
}

/* i takes from j what is newer there. */
inline compare(i, j) {
	atomic { pair(i, j) && has(unsynced[i], j) -> d_step {
		keep(i, copy[j]); unsynced[i] = unsynced[i] & ~bit(j);
		with[i] = (has(whole, j) && !has(whole, i) -> with[i] | bit(j) : with[i]);
		refill = (has(fresh, i) -> refill | bit(j) : refill);
		fresh = ((refill | fresh | gone) == ALL -> 0 : fresh);
		printf("%d has compared with %d\n", i, j) } }
}

inline finish(i) {
	atomic { has(up & ~whole, i) && can_finish(i) -> d_step {
		whole = whole | bit(i); with[i] = 0;
		printf("%d is complete\n", i) } }
}

/* i has its own copy before it sends any. */
inline ask(i) {
	atomic { has(up, i) && !w_ver && next <= LAST -> d_step {
		w_ver = next; w_by = i; w_got = bit(i); w_to = sees[i]; next++;
		keep(i, w_ver);
		printf("%d is asked to write version %d\n", i, w_ver) } }
}

inline store(j) {
	atomic { has(w_to, j) && pair(w_by, j) -> d_step {
		keep(j, w_ver); w_got = w_got | bit(j); w_to = w_to & ~bit(j);
		printf("%d stores version %d for %d\n", j, w_ver, w_by) } }
}

/* j has not answered: the two compare as soon as they can. */
inline abandon(j) {
	atomic { has(w_to, j) && (faults < FAULTS || !pair(w_by, j)) -> d_step {
		faults = faults + pair(w_by, j);
		w_to = w_to & ~bit(j);
		unsynced[w_by] = unsynced[w_by] | (has(sees[w_by], j) -> bit(j) : 0);
		unsynced[j] = unsynced[j] | (pair(w_by, j) -> bit(w_by) : 0);
		printf("%d waits no more for %d\n", w_by, j) } }
}

#define needed     min(W, size(known[w_by]))
#define has_it(i)  (copy[i] >= w_ver)
inline answer() {
	atomic { w_ver && !w_said && size(w_got) >= needed -> d_step {
		assert(spent || has_it(0) + has_it(1) + has_it(2) >= needed); /* P5 */
		w_said = 1; acked = (size(w_got) >= W -> w_ver : acked);
		printf("%d says status 0\n", w_by) } }
}

/* Without status 0 before it is status 1. */
inline end() {
	atomic { w_ver && !w_to && (w_said || size(w_got) < needed) -> d_step {
		printf("%d has done with version %d\n", w_by, w_ver);
		w_ver = 0; w_by = 0; w_to = 0; w_got = 0; w_said = 0 } }
}

/* The disk of i is replaced by an empty one, which takes longer than it takes others to notice. */
inline lose(i) {
	atomic { !has(up | gone | sees[0] | sees[1] | sees[2], i) && !spent -> d_step {
		copy[i] = 0; had[i] = 0; known[i] = bit(i); fresh = bit(i); spent = 1;
		printf("%d loses its disk\n", i) } }
}

/* An operator tells i that j is gone for good. */
inline drop(i, j) {
	atomic { has(up, i) && !has(up | sees[i], j) && has(known[i], j) && !spent -> d_step {
		gone = bit(j); heard = bit(i); spent = 1; copy[j] = 0; had[j] = 0;
		known[i] = known[i] & ~bit(j);
		printf("%d is told that %d is gone for good\n", i, j) } }
}

#define one(step) step(0) :: step(1) :: step(2)
#define two(step) step(0, 1) :: step(1, 0) :: step(0, 2) :: step(2, 0) :: step(1, 2) :: step(2, 1)

active proctype cluster() {
	d_step {
		up = ALL; whole = ALL;
#ifdef JOIN
		known[0] = 1; known[1] = 2; known[2] = 4;
#else
		known[0] = ALL; known[1] = ALL; known[2] = ALL;
		sees[0] = 6; sees[1] = 5; sees[2] = 3;
#endif
#ifdef OLD
		copy[0] = 1; copy[1] = 1; copy[2] = 1; had[0] = 1; had[1] = 1; had[2] = 1;
		acked = 1; next = 2
#endif
	};
	do
	:: one(start) :: one(stop) :: two(hello) :: two(meet) :: two(miss) :: two(compare)
	:: one(finish) :: one(ask) :: one(store) :: one(abandon) :: answer() :: end()
#ifdef LOSS
	:: one(lose) :: two(drop)
#endif
	:: d_step { promises(); rest() }
	od
}
