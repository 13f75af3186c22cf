/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Fuzz target: any bytes as a file to import. The lowest bit of the first byte stands for
 * --partial.
 *
 * Reading ends, with records or with a fault that has a text. The records are then written in both
 * formats, and read back as the same.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "tools/dhtctl/dump.h"

#include "fuzz.h"

#define ITEMS_MAX 64

static struct dump_reader reader;
static struct dump_writer writer;
static struct record_item items[ITEMS_MAX];

/* Returns the number of records, and puts the first ITEMS_MAX into items; -1 on a fault. */
static long read_all(const uint8_t *data, size_t size, bool partial, struct dump_sum *sum)
{
	FILE *file = fmemopen((void *)(uintptr_t)data, size, "r");
	struct record_item item;
	struct fault fault = {};
	long count = 0;
	int found = -1;

	assert(file);
	if (dump_open(&reader, file, "f", DUMP_ANY, partial, 1000, &fault) == 0)
		while ((found = dump_next(&reader, &item, &fault)) == 1) {
			assert(item.hash_len >= 1 && item.hash_len <= 64);
			assert(item.record.expiry_ms <= DUMP_END_MAX);
			if (count < ITEMS_MAX)
				items[count] = item;
			count++;
		}
	fclose(file);
	*sum = reader.sum;
	assert((found < 0) == (fault.status != 0));
	assert(found >= 0 || (fault.code && fault.message[0]));
	return found < 0 ? -1 : count;
}

static void write_and_read(enum dump_format format, size_t count)
{
	struct dump_head head = {.time_ms = 0, .cluster = "c", .server = "s"};
	char *bytes = NULL;
	size_t len = 0;
	FILE *file = open_memstream(&bytes, &len);
	struct dump_sum sum;

	assert(file);
	dump_begin(&writer, file, format, &head);
	for (size_t i = 0; i < count; i++)
		dump_add(
			&writer, (struct span){items[i].hash, items[i].hash_len}, &items[i].record);
	dump_end(&writer);
	fclose(file);
	assert(read_all((const uint8_t *)bytes, len, false, &sum) == (long)count);
	assert(sum.digest == writer.sum.digest);
	free(bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct dump_sum sum;

	if (size < 2)
		return 0;
	long found = read_all(data + 1, size - 1, data[0] & 1, &sum);
	if (found < 0 || found > ITEMS_MAX)
		return 0;
	write_and_read(DUMP_NDJSON, (size_t)found);
	write_and_read(DUMP_COMPACT, (size_t)found);
	return 0;
}
