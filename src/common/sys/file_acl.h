/* SPDX-License-Identifier: BSD-2-Clause */
/* file_acl: an ACL (acl(5)) as Linux keeps it in an extended attribute. Its numbers are
 * little-endian. */
#ifndef DHT_SYS_FILE_ACL_H
#define DHT_SYS_FILE_ACL_H

#include <endian.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdint.h>
#include <sys/xattr.h>

#define FILE_ACL_ACCESS  "system.posix_acl_access"
#define FILE_ACL_DEFAULT "system.posix_acl_default" /* inherited by what is made in a folder */
#define FILE_ACL_ENTRIES 512                        /* as many as ext4 can store */
#define FILE_ACL_NO_ID   ((uint32_t)ACL_UNDEFINED_ID)

struct file_acl {
	uint32_t version;
	struct posix_acl_xattr_entry entries[FILE_ACL_ENTRIES];
};

/* Appends an entry to the *count that are there. Only the lowest three bits of `rights` count. */
static inline void file_acl_add(
	struct file_acl *acl, size_t *count, uint16_t tag, unsigned rights, uint32_t id)
{
	acl->version = htole32(POSIX_ACL_XATTR_VERSION);
	acl->entries[(*count)++] = (struct posix_acl_xattr_entry){
		htole16(tag), htole16((uint16_t)(rights & 07)), htole32(id)};
}

/* The length of the attribute for so many entries. */
static inline size_t file_acl_len(size_t count)
{
	return sizeof(uint32_t) + count * sizeof(struct posix_acl_xattr_entry);
}

#endif
