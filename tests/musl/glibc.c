/* SPDX-License-Identifier: BSD-2-Clause */
/* Debian has our libraries only for glibc. Their static forms link with musl too, given these few
 * functions of _FORTIFY_SOURCE and of large files. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void __explicit_bzero_chk(void *to, size_t len, size_t)
{
	explicit_bzero(to, len);
}

char *__strncpy_chk(char *to, const char *from, size_t len, size_t)
{
	return strncpy(to, from, len);
}

int __vsnprintf_chk(char *to, size_t len, int, size_t, const char *format, va_list args)
{
	return vsnprintf(to, len, format, args);
}

int __snprintf_chk(char *to, size_t len, int, size_t, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	int n = vsnprintf(to, len, format, args);
	va_end(args);
	return n;
}

int __fprintf_chk(FILE *to, int, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	int n = vfprintf(to, format, args);
	va_end(args);
	return n;
}

FILE *fopen64(const char *filename, const char *modes)
{
	return fopen(filename, modes);
}
