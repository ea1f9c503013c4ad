/* A file system without hard links, and one that also lacks RENAME_NOREPLACE. A filter of
 * this process lets the kernel answer as they do. */
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "real_disk.h"

/* Until the process ends. */
static void refuse(unsigned call, unsigned number)
{
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, call, 0, 1),
        BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | number),
        BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW)};
    struct sock_fprog filter = {DBR_COUNT(steps), steps};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) != 0 ||
        prctl(PR_SET_SECCOMP, (long)SECCOMP_MODE_FILTER, &filter) != 0) {
        skip(); /* an emulator has no filters */
    }
}

static void a_key_is_made_without_hard_links(void **state)
{
    (void)state;
    char made[64];
    char found[64];
#ifdef SYS_link
    refuse(SYS_link, EPERM);
#endif
    refuse(SYS_linkat, EPERM);
    assert_int_equal(debros_identity_new(in_root("key"), made, NULL), 0);
    assert_int_equal(link(in_root("key"), in_root("link")), -1);
    assert_int_equal(debros_identity_new(in_root("key"), found, NULL), DEBROS_EEXISTS);
    assert_int_equal(debros_identity_read(in_root("key"), found, NULL), 0);
    assert_string_equal(found, made);
    assert_lists(".", "key");
}

static void nothing_is_replaced_with_a_plain_rename(void **state)
{
#ifndef SYS_renameat
    skip(); /* each rename needs renameat2 here */
#endif
    refuse(SYS_renameat2, EINVAL);
    a_key_is_made_without_hard_links(state);
    put("a", "backup");
    assert_int_equal(disk->ops->rename_new(disk, "a", "key"), DEBROS_EEXISTS);
    assert_int_equal(disk->ops->rename_new(disk, "none", "b"), DEBROS_ENOTFOUND);
    assert_int_equal(disk->ops->rename_new(disk, "a", "b"), 0);
    assert_holds("b", "backup");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_key_is_made_without_hard_links, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(nothing_is_replaced_with_a_plain_rename, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
